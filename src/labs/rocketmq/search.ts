/** The workload on which producer and consumer are searched for what breaks them: two orders, and a half message without one. */

import type { Situation } from '../../engine/search/situation.ts';
import type { Workload } from '../../engine/search/workload.ts';
import type { Stage } from '../../engine/stage.ts';
import { text } from '../../protocol/text.ts';
import { Attendance, faultsOn, trialsOn } from '../service-search.ts';
import { askedAtOnce, commitUnheard, muchLater, unheard } from '../situations.ts';
import { order } from '../withdrawals.ts';
import { BrokerFloor, committing, consumer, producer } from './floor.ts';

/** As many as either has with them. */
const boundaries = 24;
/** Twice as long as the broker waits before it checks, ms. */
const checked = 1500;
const links = { [producer]: ['orders', 'rocketmq'], [consumer]: ['inventory', 'rocketmq'] };
const all = Object.entries(links).flatMap(([from, to]) => to.map((service) => `${from}>${service}`));

const prepared = { side: 'after', operation: 'rocketmq.prepare' } as const;

const checkedFirst: Situation = {
  id: 'check-before-transaction',
  words: text(
    'The broker checks a half message before its transaction has begun. order-service dies before it can say otherwise.',
    '本地事务还没开始，broker 就来回查这条半消息了；order-service 没来得及改口就宕机了。',
  ),
  async play(stage) {
    const floor = new BrokerFloor(stage);
    floor.run(consumer);
    const { ordering, point } = await floor.standAt(order(1), prepared);
    await floor.check();
    await floor.goOnAndDie(ordering, point);
  },
};

/** Both in one run: each run that waits keeps a broker. */
const goOnLate: Situation = {
  id: 'late-resume-after-check',
  words: text(
    'Two orders stand still, one after its transaction and one before. The broker checks them, and they go on only seconds later.',
    '两个订单都卡住了，一个事务已经提交，一个还没开始。broker 回查了它们，过了好几秒它们才继续。',
  ),
  async play(stage) {
    const floor = new BrokerFloor(stage);
    floor.run(consumer);
    const untold = await floor.standAt(order(1), committing);
    const { ordering, point } = await floor.standAt(order(2), prepared);
    await floor.check();
    await muchLater(stage);
    untold.point?.letGo();
    await untold.ordering.done;
    await floor.goOnAndDie(ordering, point);
  },
};

const checkedLast: Situation = {
  id: 'commit-lost',
  words: commitUnheard,
  async play(stage) {
    const floor = new BrokerFloor(stage);
    floor.run(consumer);
    const telling = await stage.crashPoint(producer, committing);
    await unheard(stage, telling, `${producer}>rocketmq`, floor.ask(order(1)));
    floor.run(producer);
    await floor.settle();
  },
};

export function brokerSearch(base: Pick<Workload, 'processes' | 'watch' | 'judge'>): Workload {
  return {
    ...base,
    faults: Object.entries(links).flatMap(([process, own]) => faultsOn(process, { boundaries, links: own })),
    trials: trialsOn({
      processes: [consumer, producer],
      answers: all,
      silent: [`${producer}>orders`],
      most: checked,
      still: checked,
    }),
    situations: [askedAtOnce(producer, 'order', (stage) => play(stage, [[2, 3]])), checkedFirst, checkedLast, goOnLate],
    play: (stage) => play(stage, [[2], [3]]),
  };
}

/** @param rounds numbers of the orders that are asked for at once */
async function play(stage: Stage, rounds: readonly (readonly number[])[]): Promise<void> {
  const floor = new BrokerFloor(stage);
  const attendance = new Attendance(stage);
  for (const process of [producer, consumer])
    attendance.keepRunning(process, () => stage.client(process).ask('run', {}));
  for (const round of rounds) await Promise.all(round.map((n) => attendance.carryOut(() => floor.ask(order(n)))));
  // Last: before a half message with ended ones behind it is checked, the broker sleeps for a second.
  await stage.client('operator').ask('abandon', order(1)).ok();
  await floor.settle();
}
