/** The fault search workload for the producer and consumer: two orders, and a half message that has no order. */

import type { LabSearch } from '../../course/lab-search.ts';
import type { Scenario } from '../../engine/search/scenario.ts';
import type { Stage } from '../../engine/stage/stage.ts';
import { text } from '../../protocol/text.ts';
import { order } from '../../workloads/messaging/stock-withdrawals.ts';
import {
  concurrentRequests,
  dropRequestAt,
  longDelay,
  lostCommitDescription,
} from '../../workloads/services/service-scenarios.ts';
import { faultCasesFor, ProcessTracker, processFaults } from '../../workloads/services/service-search.ts';
import { BrokerHarness, beforeBrokerCommit, consumer, producer } from './harness.ts';

/** Approximate number of injection points in the producer or the consumer during this workload. */
const boundaries = 24;
/** Duration of a freeze or link outage in milliseconds. It is twice the broker's wait before a status check. */
const checked = 1500;
const links = { [producer]: ['orders', 'rocketmq'], [consumer]: ['inventory', 'rocketmq'] };
const all = Object.entries(links).flatMap(([from, to]) => to.map((service) => `${from}>${service}`));

const prepared = { side: 'after', operation: 'rocketmq.prepare' } as const;

const checkedFirst: Scenario = {
  id: 'check-before-transaction',
  description: text(
    'The broker checks a half message before its local transaction begins. order-service then crashes before it can send a commit to the broker.',
    '本地事务还没开始，broker 就来回查这条半消息了；order-service 没来得及发出 commit 就宕机了。',
  ),
  async run(stage) {
    const harness = new BrokerHarness(stage);
    harness.startService(consumer);
    const { ordering, point } = await harness.pauseAt(order(1), prepared);
    await harness.answerChecks();
    await harness.resumeAndCrash(ordering, point);
  },
};

/**
 * Pauses one order before its local transaction, and another order after its local transaction. Both pauses are tested
 * in the same run to save time, because a run occupies a broker until the pause ends.
 */
const lateResume: Scenario = {
  id: 'late-resume-after-check',
  description: text(
    'Two order requests pause, one before its local transaction and one after. The broker checks both half messages, and the requests resume several seconds later.',
    '两个订单都卡住了，一个事务已经提交，一个还没开始。broker 回查了它们，过了好几秒它们才继续。',
  ),
  async run(stage) {
    const harness = new BrokerHarness(stage);
    harness.startService(consumer);
    const committed = await harness.pauseAt(order(1), beforeBrokerCommit);
    const { ordering, point } = await harness.pauseAt(order(2), prepared);
    await harness.answerChecks();
    await longDelay(stage);
    committed.point?.release();
    await committed.ordering.done;
    await harness.resumeAndCrash(ordering, point);
  },
};

const checkedLast: Scenario = {
  id: 'commit-lost',
  description: lostCommitDescription,
  async run(stage) {
    const harness = new BrokerHarness(stage);
    harness.startService(consumer);
    const beforeCommit = await stage.crashPoint(producer, beforeBrokerCommit);
    await dropRequestAt(stage, beforeCommit, `${producer}>rocketmq`, harness.placeOrder(order(1)));
    harness.startService(producer);
    await harness.settle();
  },
};

export function brokerSearch(base: Pick<LabSearch, 'processes' | 'watch' | 'check'>): LabSearch {
  return {
    ...base,
    faults: Object.entries(links).flatMap(([process, own]) => processFaults(process, { boundaries, links: own })),
    faultCases: faultCasesFor({
      processes: [consumer, producer],
      answers: all,
      silent: [`${producer}>orders`],
      most: checked,
      still: checked,
    }),
    scenarios: [
      concurrentRequests(producer, 'order', (stage) => run(stage, [[2, 3]])),
      checkedFirst,
      checkedLast,
      lateResume,
    ],
    run: (stage) => run(stage, [[2], [3]]),
  };
}

/**
 * Runs the workload.
 * @param rounds groups of order numbers; the orders in each group are placed concurrently
 */
async function run(stage: Stage, rounds: readonly (readonly number[])[]): Promise<void> {
  const harness = new BrokerHarness(stage);
  const tracker = new ProcessTracker(stage);
  for (const process of [producer, consumer]) tracker.keepRunning(process, () => stage.client(process).ask('run', {}));
  for (const round of rounds)
    await Promise.all(round.map((n) => tracker.runWhenUp(() => harness.placeOrder(order(n)))));
  // Send the abandoned half message last. If the queue had resolved half messages after this message, the broker would
  // delay the status check by one second.
  await stage.client('operator').ask('abandon', order(1)).ok();
  await harness.settle();
}
