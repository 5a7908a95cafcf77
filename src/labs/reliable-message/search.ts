/** The workload on which a producer is searched for what breaks it: orders, each with a check beside it, and checks until nothing is open. */

import { effectsOf } from '../../checkers/effects.ts';
import { findMiscount } from '../../checkers/judge-exactly-once.ts';
import type { Judgement } from '../../checkers/judgement.ts';
import { operationsOf } from '../../checkers/operations.ts';
import type { Where } from '../../engine/crash-point.ts';
import type { FaultRange } from '../../engine/search/schedule.ts';
import type { Workload } from '../../engine/search/workload.ts';
import type { Operation, Stage } from '../../engine/stage.ts';
import type { HistoryEvent } from '../../protocol/history.ts';
import { text } from '../../protocol/text.ts';
import { Attendance, faultsOn, openKeys, over, silencesOn, trialsOn, underWay } from '../service-search.ts';
import { askedAtOnce, commitUnheard, muchLater, unheard } from '../situations.ts';
import { type Order, order, ordered, withdrawn } from '../withdrawals.ts';
import { MessageFloor } from './floor.ts';
import { halfIn, halvesOf, isSent } from './halves.ts';
import { judge } from './judge.ts';

/** So often it is asked for what is open before that is taken for left: more often than a schedule has faults, and for longer. */
const tries = 3;
const checks = 60;
/** As many boundaries as a producer has with three orders and their checks. */
const boundaries = 45;

const faults: readonly FaultRange[] = [
  ...faultsOn('order-service', { boundaries, links: ['orders', 'message-broker'] }),
  ...faultsOn('message-broker', { boundaries, links: ['broker', 'order-service'] }),
  // Longer than the broker waits for the answer to a check.
  ...silencesOn('order-service', { boundaries, links: ['orders', 'message-broker'], most: 700 }),
];

const links = ['order-service>orders', 'order-service>message-broker'];

const writing = { during: 'order', service: 'orders', words: 'INTO orders' };

export function reliableMessageSearch(base: Pick<Workload, 'processes' | 'watch'>): Workload {
  return {
    ...base,
    faults,
    trials: trialsOn({
      processes: ['order-service'],
      callers: ['message-broker'],
      answers: [...links, 'message-broker>order-service'],
      silent: links,
      most: 700,
    }),
    judge: judgeUnderFaults,
    situations: [
      askedAtOnce('order-service', 'order', (stage) =>
        settling(stage, (floor) => Promise.all([1, 2].map((n) => over(floor.ask(order(n)))))),
      ),
      {
        id: 'slow-transaction-commits',
        words: text(
          'A transaction stands still through ten checks. Then it commits, and order-service dies.',
          '事务做到一半停住，其间被回查了十次；随后它提交了，order-service 紧接着宕机。',
        ),
        play: (stage) =>
          settling(stage, (floor) => outlastChecks(stage, floor, { side: 'before', operation: 'call commit' })),
      },
      {
        id: 'slow-transaction-aborts',
        words: text(
          'A transaction stands still through ten checks, and order-service dies before it commits.',
          '事务做到一半停住，其间被回查了十次；还没提交，order-service 就宕机了。',
        ),
        play: (stage) => settling(stage, (floor) => outlastChecks(stage, floor, { side: 'after', ...writing })),
      },
      {
        id: 'check-before-transaction',
        words: text(
          'The broker checks a half message, and its transaction begins only seconds later.',
          'broker 回查了一条半消息，而它的本地事务过了好几秒才开始。',
        ),
        play: (stage) =>
          settling(stage, (floor) =>
            floor.checkAt(order(1), { side: 'before', service: 'orders' }, () => muchLater(stage)),
          ),
      },
      {
        id: 'commit-lost',
        words: commitUnheard,
        play: (stage) =>
          settling(stage, async (floor) => {
            const telling = await stage.crashPoint('order-service', { side: 'before', operation: 'call commit' });
            await unheard(stage, telling, 'order-service>message-broker', floor.ask(order(1)));
          }),
      },
    ],
    race: {
      rivals: [
        { process: 'order-service', during: 'order' },
        { process: 'order-service', during: 'check' },
      ],
      commands: 3,
      start: { side: 'after', operation: 'call prepare' },
      play: (stage, started) =>
        settling(stage, async (floor) => {
          const ordering = over(floor.ask(order(1)));
          await Promise.race([started, ordering]);
          await Promise.all([over(floor.checkBack(checks)), ordering]);
        }),
    },
    play: (stage) =>
      settling(stage, async (floor, attendance) => {
        // A fault may end the first and a check deny the last: without the second, nothing would be left to judge.
        for (const [i, begin] of [begun, begun, checkedWhileOpen].entries()) {
          await attendance.back();
          const ordering = await begin(floor, order(i + 1), stage);
          await attendance.carryOut(() => floor.checkBack(checks));
          await over(ordering);
        }
      }),
  };
}

/** An order, once it has come to its database. */
async function begun(floor: MessageFloor, one: Order): Promise<Operation> {
  const ordering = floor.ask(one);
  await ordering.sent('orders').catch(() => {});
  return ordering;
}

/** An order whose transaction has stood still through a check: the way that a check takes then would else be struck only by luck. */
async function checkedWhileOpen(floor: MessageFloor, one: Order, stage: Stage): Promise<Operation> {
  const slow = await stage.crashPoint('order-service', { side: 'before', ...writing });
  const ordering = floor.ask(one);
  if (await slow.reached(ordering)) await over(floor.checkBack(1));
  slow.letGo();
  await over(stage.client('message-broker').ask('resume', {}));
  return ordering;
}

/** @param last where its process dies, once it has gone on */
async function outlastChecks(stage: Stage, floor: MessageFloor, last: Where): Promise<void> {
  const slow = await stage.crashPoint('order-service', { side: 'before', ...writing });
  const end = await stage.crashPoint('order-service', last);
  const ordering = floor.ask(order(1));
  if (await Promise.race([slow.reached(ordering), end.there])) await over(floor.checkBack(10));
  slow.letGo();
  if (await end.reached(ordering)) await floor.restart('order-service');
  await over(stage.client('message-broker').ask('resume', {}));
}

/** Has orders placed, and then all decided and handled that is open. */
async function settling(
  stage: Stage,
  place: (floor: MessageFloor, attendance: Attendance) => Promise<unknown>,
): Promise<void> {
  const floor = new MessageFloor(stage);
  const attendance = new Attendance(stage);
  const open = openKeys(stage, (state) => halfIn(state) !== undefined);
  floor.run('stock-service');
  await place(floor, attendance);
  for (let i = 0; i < tries; i += 1) {
    await attendance.carryOut(() => floor.checkBack(checks));
    // What was parked while the producer was away is asked for once more.
    await attendance.carryOut(() => stage.client('message-broker').ask('resume', {}));
    await attendance.quiet('order-service');
    await stage.look();
    if (open.size === 0) break;
  }
  await floor.handled();
}

/** As all orders are judged, but for what is open since its producer was not heard, and for a message that is on its way. */
function judgeUnderFaults(events: readonly HistoryEvent[]): Judgement {
  const judgement = judge(events);
  if (judgement.outcome !== 'violated') return judgement;
  const answered = answeredChecks(events);
  const open = halvesOf(events).find((half) => half.gone === undefined && !answered.has(half.transaction));
  if (open) return underWay(open.order);
  const miscount = findMiscount(effectsOf(events, withdrawn), ordered(events));
  if (miscount?.kind !== 'never' || !isSent(events, miscount.wanted.id)) return judgement;
  return underWay(miscount.wanted.id);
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
