/** The workload on which a sender and a receiver are searched for what breaks them: orders, and one more when the faults are over. */

import { setTimeout as delay } from 'node:timers/promises';
import { effectsOf, type Wanted } from '../../checkers/effects.ts';
import { judgeKeyOrder } from '../../checkers/judge-key-order.ts';
import type { FaultRange } from '../../engine/search/schedule.ts';
import type { Situation } from '../../engine/search/situation.ts';
import type { Workload } from '../../engine/search/workload.ts';
import type { Stage } from '../../engine/stage.ts';
import type { HistoryEvent } from '../../protocol/history.ts';
import { text } from '../../protocol/text.ts';
import { Attendance, faultsOn, maxAttempts, trialsOn } from '../service-search.ts';
import { askedAtOnce, muchLater } from '../situations.ts';
import { type Order, order, ordered, withdrawn } from '../withdrawals.ts';
import { judge } from './judge.ts';
import { ShopFloor } from './shop-floor.ts';

/** As many boundaries as a process has with a few messages. */
const boundaries = 30;

const faults: readonly FaultRange[] = [
  ...faultsOn('order-service', { boundaries, links: ['orders', 'broker'] }),
  ...faultsOn('relay', { boundaries, links: ['orders', 'broker'] }),
  ...faultsOn('stock-service', { boundaries, links: ['inventory', 'broker'] }),
];

/**
 * What is to take effect: as always, but of what was ordered after the last order that did, nobody knows. They are of one
 * customer, whose messages are taken one after the other: one that was passed over never comes, the last may be on its way.
 */
function wanted(events: readonly HistoryEvent[]): Wanted[] {
  const all = ordered(events);
  const found = new Set(effectsOf(events, withdrawn).map(({ id }) => id));
  const last = all.findLastIndex(({ id }) => found.has(id));
  return all.map((one, i) => (i > last ? { ...one, certain: false } : one));
}

/** A message that has had no effect after so long waits for the one before it; no event tells that. ms */
const patience = 500;
const queue = [order(1), order(2), order(3)] as const;

const backlog: Situation = {
  id: 'backlog-with-slow-message',
  words: text(
    'Messages of one customer pile up, and one of them is slow.',
    '同一位顾客的消息积压了好几条，其中一条处理得很慢。',
  ),
  async play(stage) {
    const floor = new ShopFloor(stage);
    const [first, slow, last] = queue;
    const pointOf = ({ id }: Order) =>
      stage.crashPoint('stock-service', { side: 'before', service: 'inventory', words: id });
    const [busy, standing] = [await pointOf(first), await pointOf(slow)];
    for (const process of ['relay', 'stock-service']) floor.run(process);
    for (const one of queue) await floor.ask(one).ok();
    await stage.look();
    await floor.until(() => floor.isAllSent, 'all messages are sent');
    busy.letGo();
    const overtaken = floor.until(() => floor.isWithdrawn(last), `${last.id} is handled`);
    await Promise.race([standing.there.then(() => delay(patience)), overtaken]);
    standing.letGo();
    await floor.until(() => floor.isSettled(last), `${last.id} and all before it are handled`);
  },
  judge: (events) =>
    judgeKeyOrder(
      events,
      withdrawn,
      queue.map(({ id }) => id),
    ),
};

const diesInBatch: Situation = {
  id: 'consumer-crash-in-batch',
  words: text(
    'Messages of two customers pile up, and stock-service dies in the midst of them.',
    '两位顾客的消息积压了好几条，stock-service 处理到一半宕机了。',
  ),
  async play(stage) {
    const floor = new ShopFloor(stage);
    const [second, last] = [order(2, 'bob'), order(5)];
    const piled = [order(1), second, order(3), order(4, 'bob')];
    floor.run('relay');
    for (const one of piled) await floor.ask(one).ok();
    await stage.look();
    await floor.until(() => floor.isAllSent, 'all messages are sent');
    const amid = await stage.crashPoint('stock-service', { side: 'before', service: 'inventory', words: second.id });
    const isDone = (): boolean => piled.every((one) => floor.isWithdrawn(one));
    await floor.stands(amid, floor.run('stock-service'), isDone, 'all messages are handled');
    await floor.restart('stock-service');
    floor.run('stock-service');
    await floor.ask(last).ok();
    await floor.until(() => isDone() && floor.isSettled(last), 'all messages are handled');
  },
  // It has waited for each of them.
  judge: (events) => judge(events, ordered),
};

const handedOutInVain: Situation = {
  id: 'delivery-lost',
  words: text(
    'The reply that brings stock-service a message is lost.',
    'broker 把消息交给 stock-service 的那条回复丢了。',
  ),
  async play(stage) {
    const floor = new ShopFloor(stage);
    const attendance = new Attendance(stage);
    const [lost, last] = [order(1), order(2)];
    floor.run('relay');
    await floor.ask(lost).ok();
    await floor.until(() => floor.isOrdered(lost) && floor.isAllSent, 'the message is sent');
    stage.excuseCrash('stock-service', () => void floor.restart('stock-service').catch(() => {}));
    const running = attendance.keepRunning('stock-service', () => floor.run('stock-service'));
    const lose = (): Promise<void> => stage.fault('sever', 'stock-service>broker');
    await stage.atReply(running, 'broker', () => floor.isHandedOut(lost), lose);
    await floor.ask(last).ok();
    await stage.told('all messages are handled', () => floor.isWithdrawn(lost) && floor.isSettled(last));
  },
};

const sentAgainLate: Situation = {
  id: 'late-redelivery',
  words: text(
    'The relay dies before it has marked its messages as sent, and is back only seconds later.',
    'relay 还没把消息标成已发送就宕机了，过了好几秒才回来。',
  ),
  async play(stage) {
    const floor = new ShopFloor(stage);
    for (const one of queue) await floor.ask(one).ok();
    await floor.sendTwice(order(4), () => muchLater(stage));
    await floor.settle(order(5));
  },
};

export function messageTableSearch(base: Pick<Workload, 'processes' | 'watch'>): Workload {
  return {
    ...base,
    faults,
    supervised: ['stock-service'],
    trials: trialsOn({
      processes: ['order-service', 'stock-service'],
      callers: ['relay'],
      answers: [
        ...['order-service', 'relay'].flatMap((process) => [`${process}>orders`, `${process}>broker`]),
        'stock-service>inventory',
        'stock-service>broker',
      ],
    }),
    judge: (events) => judge(events, wanted),
    situations: [
      askedAtOnce('order-service', 'order', (stage) => play(stage, [[1, 2]])),
      backlog,
      diesInBatch,
      handedOutInVain,
      sentAgainLate,
    ],
    play: (stage) => play(stage, [[1], [2], [3]]),
  };
}

/** @param rounds numbers of the orders that are asked for at once */
async function play(stage: Stage, rounds: readonly (readonly number[])[]): Promise<void> {
  const floor = new ShopFloor(stage);
  const attendance = new Attendance(stage);
  for (const process of ['relay', 'stock-service']) attendance.keepRunning(process, () => floor.run(process));
  for (const round of rounds) await Promise.all(round.map((n) => attendance.carryOut(() => floor.ask(order(n)))));
  for (let i = 0; i < maxAttempts; i += 1) {
    const last = order(4 + i);
    if (!(await attendance.carryOut(() => floor.ask(last)))) continue;
    // So is all before it then. An outage may use up the tries of a message, and those after it are parked behind it.
    await stage.told(`${last.id} is handled`, () => floor.isSettled(last) || floor.isParked(last));
    return;
  }
}
