/** The workload on which producer and consumer are searched for what breaks them: a half message without an order, and two orders. */

import type { Workload } from '../../engine/search/workload.ts';
import type { Stage } from '../../engine/stage.ts';
import { Attendance, faultsOn, trialsOn } from '../service-search.ts';
import { askedAtOnce } from '../situations.ts';
import { order } from '../withdrawals.ts';
import { BrokerFloor, consumer, producer } from './floor.ts';

/** As many as either has with them. */
const boundaries = 24;
const links = { [producer]: ['orders', 'rocketmq'], [consumer]: ['inventory', 'rocketmq'] };
const all = Object.entries(links).flatMap(([from, to]) => to.map((service) => `${from}>${service}`));

export function brokerSearch(base: Pick<Workload, 'processes' | 'watch' | 'judge'>): Workload {
  return {
    ...base,
    faults: Object.entries(links).flatMap(([process, own]) => faultsOn(process, { boundaries, links: own })),
    // Silent for longer than the broker waits before it checks.
    trials: trialsOn({ processes: [consumer, producer], answers: all, silent: [`${producer}>orders`], most: 1500 }),
    situations: [askedAtOnce(producer, 'order', (stage) => play(stage, [[2, 3]]))],
    play: (stage) => play(stage, [[2], [3]]),
  };
}

/** @param rounds numbers of the orders that are asked for at once */
async function play(stage: Stage, rounds: readonly (readonly number[])[]): Promise<void> {
  const floor = new BrokerFloor(stage);
  const attendance = new Attendance(stage);
  for (const process of [producer, consumer])
    attendance.keepRunning(process, () => stage.client(process).ask('run', {}));
  await stage.client('operator').ask('abandon', order(1)).ok();
  for (const round of rounds) await Promise.all(round.map((n) => attendance.carryOut(() => floor.ask(order(n)))));
  await floor.settle();
}
