/**
 * The fault search workload for the producer. A status check runs while each order is being placed. Afterward, the
 * broker keeps running status checks until every half message is resolved.
 */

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

/**
 * Limits for the status checks at the end of a run. The broker runs up to `tries` rounds, and checks each half message
 * up to `checks` times per round. Together, the rounds last longer than any fault schedule. Any half message that
 * remains afterward is considered unresolved.
 */
const tries = 3;
const checks = 60;
/** Approximate number of injection points in the producer during three orders and their status checks. */
const boundaries = 45;

const faults: readonly FaultRange[] = [
  ...processFaults('order-service', { boundaries, links: ['orders', 'message-broker'] }),
  ...processFaults('message-broker', { boundaries, links: ['broker', 'order-service'] }),
  // These faults can last longer than the broker's status check timeout.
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
          'A transaction stays open for ten status checks. It then commits, and order-service crashes.',
          '事务做到一半停住，其间被回查了十次；随后它提交了，order-service 紧接着宕机。',
        ),
        run: (stage) =>
          settling(stage, (harness) => outlastChecks(stage, harness, { side: 'before', operation: 'call commit' })),
      },
      {
        id: 'slow-transaction-aborts',
        description: text(
          'A transaction stays open for ten status checks, and order-service crashes before committing it.',
          '事务做到一半停住，其间被回查了十次；还没提交，order-service 就宕机了。',
        ),
        run: (stage) => settling(stage, (harness) => outlastChecks(stage, harness, { side: 'after', ...writing })),
      },
      {
        id: 'check-before-transaction',
        description: text(
          'The broker checks a half message several seconds before its local transaction begins.',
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
            const beforeCommit = await stage.crashPoint('order-service', { side: 'before', operation: 'call commit' });
            await dropRequestAt(stage, beforeCommit, 'order-service>message-broker', harness.placeOrder(order(1)));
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
        // Place three orders, because a fault may abort the first and a status check may roll back the third. The
        // second order should still commit, which gives the checker a delivery to verify.
        for (const [i, begin] of [begun, begun, checkedWhileOpen].entries()) {
          await tracker.allUp();
          const ordering = await begin(harness, order(i + 1), stage);
          await tracker.runWhenUp(() => harness.checkBack(checks));
          await succeeds(ordering);
        }
      }),
  };
}

/** Places an order, and returns once the producer has sent its first database command. */
async function begun(harness: MessageHarness, one: Order): Promise<Operation> {
  const ordering = harness.placeOrder(one);
  await ordering.sent('orders').catch(() => {});
  return ordering;
}

/**
 * Places an order and keeps its transaction open during a status check. This ensures that the fault search tests how
 * the check handler treats an open transaction.
 */
async function checkedWhileOpen(harness: MessageHarness, one: Order, stage: Stage): Promise<Operation> {
  const slow = await stage.crashPoint('order-service', { side: 'before', ...writing });
  const ordering = harness.placeOrder(one);
  if (await slow.reached(ordering)) await succeeds(harness.checkBack(1));
  slow.release();
  await succeeds(stage.client('message-broker').ask('resume', {}));
  return ordering;
}

/**
 * Keeps a transaction open during ten status checks, then lets the producer continue.
 * @param last the crash point where the producer is killed after it resumes
 */
async function outlastChecks(stage: Stage, harness: MessageHarness, last: CrashPointFilter): Promise<void> {
  const slow = await stage.crashPoint('order-service', { side: 'before', ...writing });
  const end = await stage.crashPoint('order-service', last);
  const ordering = harness.placeOrder(order(1));
  if (await Promise.race([slow.reached(ordering), end.hit])) await succeeds(harness.checkBack(10));
  slow.release();
  if (await end.reached(ordering)) await harness.restart('order-service');
  await succeeds(stage.client('message-broker').ask('resume', {}));
}

/** Places orders with `place`, then resolves all half messages and waits until the delivered messages are consumed. */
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
    // Recheck the messages that were parked while the producer was unavailable.
    await tracker.runWhenUp(() => stage.client('message-broker').ask('resume', {}));
    await tracker.waitUntilIdle('order-service');
    await stage.refreshState();
    if (open.size === 0) break;
  }
  await harness.waitUntilConsumed();
}

/**
 * Runs `checkDelivery`, but treats two situations as inconclusive instead of as violations:
 * - A message is still in flight.
 * - A half message is unresolved because the producer was unreachable.
 */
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

/** Returns the transactions whose most recent status check received a response. Error responses are included. */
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
