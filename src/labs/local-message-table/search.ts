/** The workload on which a sender and a receiver are searched for what breaks them: orders, and one more when the faults are over. */

import { effectsOf, type Wanted } from '../../checkers/effects.ts';
import type { FaultRange } from '../../engine/search/schedule.ts';
import type { Workload } from '../../engine/search/workload.ts';
import type { Stage } from '../../engine/stage.ts';
import type { HistoryEvent } from '../../protocol/history.ts';
import { Attendance, faultsOn, trialsOn } from '../service-search.ts';
import { askedAtOnce } from '../situations.ts';
import { order, ordered, withdrawn } from '../withdrawals.ts';
import { judge } from './judge.ts';
import { ShopFloor } from './shop-floor.ts';

/** More often than a schedule has faults: so often a last order is asked for. */
const tries = 6;
/** As many boundaries as a process has with a few messages. */
const boundaries = 30;

/** The receiver keeps its connections: a consumer that one breaks for may end, and be started again by whoever runs it. */
const faults: readonly FaultRange[] = [
  ...faultsOn('order-service', { boundaries, links: ['orders', 'broker'] }),
  ...faultsOn('relay', { boundaries, links: ['orders', 'broker'] }),
  ...faultsOn('stock-service', { boundaries, links: [] }),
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

export function messageTableSearch(base: Pick<Workload, 'processes' | 'watch'>): Workload {
  return {
    ...base,
    faults,
    trials: trialsOn({
      processes: ['order-service', 'stock-service'],
      callers: ['relay'],
      answers: ['order-service', 'relay'].flatMap((process) => [`${process}>orders`, `${process}>broker`]),
    }),
    judge: (events) => judge(events, wanted),
    situations: [askedAtOnce('order-service', 'order', (stage) => play(stage, [[1, 2]]))],
    play: (stage) => play(stage, [[1], [2], [3]]),
  };
}

/** @param rounds numbers of the orders that are asked for at once */
async function play(stage: Stage, rounds: readonly (readonly number[])[]): Promise<void> {
  const floor = new ShopFloor(stage);
  const attendance = new Attendance(stage);
  for (const process of ['relay', 'stock-service']) attendance.keepRunning(process, () => floor.run(process));
  for (const round of rounds) await Promise.all(round.map((n) => attendance.carryOut(() => floor.ask(order(n)))));
  for (let i = 0; i < tries; i += 1) {
    const last = order(4 + i);
    if (!(await attendance.carryOut(() => floor.ask(last)))) continue;
    // So is all before it then.
    await stage.told(`${last.id} is handled`, () => floor.isSettled(last));
    return;
  }
}
