/** The workload on which a producer is searched for what breaks it: orders, each with a check beside it, and checks until nothing is open. */

import type { CheckResult } from '../../checkers/core/check-result.ts';
import { operationsOf } from '../../checkers/core/operations.ts';
import { findMiscount } from '../../checkers/messaging/exactly-once.ts';
import { effectsOf } from '../../checkers/messaging/message-effects.ts';
import type { LabSearch } from '../../course/lab-search.ts';
import type { FaultRange } from '../../engine/search/fault-schedule.ts';
import type { CrashPointFilter } from '../../engine/stage/crash-point.ts';
import type { Operation, Stage } from '../../engine/stage/stage.ts';
import type { HistoryEvent } from '../../protocol/history.ts';
import { text } from '../../protocol/text.ts';
import { committedOrders, type Order, order, withdrawalIn } from '../../workloads/messaging/stock-withdrawals.ts';
import {
  concurrentRequests,
  dropRequestAt,
  longDelay,
  lostCommitDescription,
} from '../../workloads/services/service-scenarios.ts';
import {
  faultCasesFor,
  linkFaults,
  openKeys,
  ProcessTracker,
  processFaults,
  stillInProgress,
  succeeds,
} from '../../workloads/services/service-search.ts';
import { checkDelivery } from './checker.ts';
import { halfMessageIn, halfMessagesOf, isSent } from './half-messages.ts';
import { MessageHarness } from './harness.ts';

/** So often it is asked for what is open before that is taken for left: more often than a schedule has faults, and for longer. */
const tries = 3;
const checks = 60;
/** As many boundaries as a producer has with three orders and their checks. */
const boundaries = 45;

const faults: readonly FaultRange[] = [
  ...processFaults('order-service', { boundaries, links: ['orders', 'message-broker'] }),
  ...processFaults('message-broker', { boundaries, links: ['broker', 'order-service'] }),
  // Longer than the broker waits for the answer to a check.
  ...linkFaults('order-service', { boundaries, links: ['orders', 'message-broker'], most: 700 }),
];

const links = ['order-service>orders', 'order-service>message-broker'];

const writing = { during: 'order', service: 'orders', words: 'INTO orders' };

export function reliableMessageSearch(base: Pick<LabSearch, 'processes' | 'watch'>): LabSearch {
  return {
    ...base,
    faults,
    faultCases: faultCasesFor({
      processes: ['order-service'],
      callers: ['message-broker'],
      answers: [...links, 'message-broker>order-service'],
      silent: links,
      most: 700,
    }),
    check: checkUnderFaults,
    scenarios: [
      concurrentRequests('order-service', 'order', (stage) =>
        settling(stage, (harness) => Promise.all([1, 2].map((n) => succeeds(harness.placeOrder(order(n)))))),
      ),
      {
        id: 'slow-transaction-commits',
        description: text(
          'A transaction stands still through ten checks. Then it commits, and order-service dies.',
          '事务做到一半停住，其间被回查了十次；随后它提交了，order-service 紧接着宕机。',
        ),
        run: (stage) =>
          settling(stage, (harness) => outlastChecks(stage, harness, { side: 'before', operation: 'call commit' })),
      },
      {
        id: 'slow-transaction-aborts',
        description: text(
          'A transaction stands still through ten checks, and order-service dies before it commits.',
          '事务做到一半停住，其间被回查了十次；还没提交，order-service 就宕机了。',
        ),
        run: (stage) => settling(stage, (harness) => outlastChecks(stage, harness, { side: 'after', ...writing })),
      },
      {
        id: 'check-before-transaction',
        description: text(
          'The broker checks a half message, and its transaction begins only seconds later.',
          'broker 回查了一条半消息，而它的本地事务过了好几秒才开始。',
        ),
        run: (stage) =>
          settling(stage, (harness) =>
            harness.checkAt(order(1), { side: 'before', service: 'orders' }, () => longDelay(stage)),
          ),
      },
      {
        id: 'commit-lost',
        description: lostCommitDescription,
        run: (stage) =>
          settling(stage, async (harness) => {
            const telling = await stage.crashPoint('order-service', { side: 'before', operation: 'call commit' });
            await dropRequestAt(stage, telling, 'order-service>message-broker', harness.placeOrder(order(1)));
          }),
      },
    ],
    race: {
      contenders: [
        { process: 'order-service', during: 'order' },
        { process: 'order-service', during: 'check' },
      ],
      commands: 3,
      start: { side: 'after', operation: 'call prepare' },
      run: (stage, started) =>
        settling(stage, async (harness) => {
          const ordering = succeeds(harness.placeOrder(order(1)));
          await Promise.race([started, ordering]);
          await Promise.all([succeeds(harness.checkBack(checks)), ordering]);
        }),
    },
    run: (stage) =>
      settling(stage, async (harness, tracker) => {
        // A fault may end the first and a check deny the last: without the second, nothing would be left to judge.
        for (const [i, begin] of [begun, begun, checkedWhileOpen].entries()) {
          await tracker.allUp();
          const ordering = await begin(harness, order(i + 1), stage);
          await tracker.runWhenUp(() => harness.checkBack(checks));
          await succeeds(ordering);
        }
      }),
  };
}

/** An order, once it has come to its database. */
async function begun(harness: MessageHarness, one: Order): Promise<Operation> {
  const ordering = harness.placeOrder(one);
  await ordering.sent('orders').catch(() => {});
  return ordering;
}

/** An order whose transaction has stood still through a check: the way that a check takes then would else be struck only by luck. */
async function checkedWhileOpen(harness: MessageHarness, one: Order, stage: Stage): Promise<Operation> {
  const slow = await stage.crashPoint('order-service', { side: 'before', ...writing });
  const ordering = harness.placeOrder(one);
  if (await slow.reached(ordering)) await succeeds(harness.checkBack(1));
  slow.release();
  await succeeds(stage.client('message-broker').ask('resume', {}));
  return ordering;
}

/** @param last where its process dies, once it has gone on */
async function outlastChecks(stage: Stage, harness: MessageHarness, last: CrashPointFilter): Promise<void> {
  const slow = await stage.crashPoint('order-service', { side: 'before', ...writing });
  const end = await stage.crashPoint('order-service', last);
  const ordering = harness.placeOrder(order(1));
  if (await Promise.race([slow.reached(ordering), end.hit])) await succeeds(harness.checkBack(10));
  slow.release();
  if (await end.reached(ordering)) await harness.restart('order-service');
  await succeeds(stage.client('message-broker').ask('resume', {}));
}

/** Has orders placed, and then all decided and handled that is open. */
async function settling(
  stage: Stage,
  place: (harness: MessageHarness, tracker: ProcessTracker) => Promise<unknown>,
): Promise<void> {
  const harness = new MessageHarness(stage);
  const tracker = new ProcessTracker(stage);
  const open = openKeys(stage, (state) => halfMessageIn(state) !== undefined);
  harness.startService('stock-service');
  await place(harness, tracker);
  for (let i = 0; i < tries; i += 1) {
    await tracker.runWhenUp(() => harness.checkBack(checks));
    // What was parked while the producer was away is asked for once more.
    await tracker.runWhenUp(() => stage.client('message-broker').ask('resume', {}));
    await tracker.waitUntilIdle('order-service');
    await stage.refreshState();
    if (open.size === 0) break;
  }
  await harness.waitUntilConsumed();
}

/** As all orders are judged, but for what is open since its producer was not heard, and for a message that is on its way. */
function checkUnderFaults(events: readonly HistoryEvent[]): CheckResult {
  const result = checkDelivery(events);
  if (result.outcome !== 'violated') return result;
  const answered = answeredChecks(events);
  const open = halfMessagesOf(events).find((half) => half.gone === undefined && !answered.has(half.transaction));
  if (open) return stillInProgress(open.order);
  const miscount = findMiscount(effectsOf(events, withdrawalIn), committedOrders(events));
  if (miscount?.kind !== 'never' || !isSent(events, miscount.wanted.id)) return result;
  return stillInProgress(miscount.wanted.id);
}

/** The transactions whose last status check got a response from the producer, even an error. */
function answeredChecks(events: readonly HistoryEvent[]): ReadonlySet<unknown> {
  const answered = new Set<unknown>();
  for (const { invoke, completion } of operationsOf(events).values()) {
    if (invoke.operation !== 'call check') continue;
    const transaction = (invoke.value as { readonly transaction?: unknown } | null)?.transaction;
    if (completion?.type === 'ok' || completion?.type === 'fail') answered.add(transaction);
    else answered.delete(transaction);
  }
  return answered;
}
