/** The fault search for the producer. The broker's status checks are the system's recovery. */

import { text } from '../../common/text/text.ts';
import type { LabSearch } from '../../course/lab-search.ts';
import { drain, draining } from '../../course/workloads/messaging/drain.ts';
import { laterOrder, messageModel, ordinary, type State } from '../../course/workloads/messaging/model.ts';
import type { Asked } from '../../course/workloads/messaging/order-calls.ts';
import { isOrderServed } from '../../course/workloads/messaging/order-contract.ts';
import type { Order } from '../../course/workloads/messaging/stock-withdrawals.ts';
import { withFullStock } from '../../course/workloads/orders/order-inputs.ts';
import { openKeys, raceWithRecovery } from '../../course/workloads/services/service-search.ts';
import { withServiceFaults } from '../../engine/search/service-faults.ts';
import { succeeds } from '../../engine/search/workload/process-tracker.ts';
import type { Situation } from '../../engine/search/workload/situations.ts';
import type { Workload } from '../../engine/search/workload/workload.ts';
import { checkDelivery } from './checker.ts';
import { halfMessageIn, halfMessagesOf } from './half-messages.ts';
import { MessageHarness } from './harness.ts';

const pausedBroker: Situation<State, Asked> = {
  description: text(
    'Status checks run while a request to the broker is paused.',
    '发给 broker 的请求停顿期间发生回查。',
  ),
  during: [['ordinary']],
  process: 'message-broker',
  faults: ['stop'],
  occurs: (_, run) => run.faultsOf('stop').some(({ target }) => target === 'message-broker'),
};

const workload: Workload<Order, State, Asked> = {
  model: messageModel,
  inputs: { ordinary },
  situations: { 'later-order': laterOrder, 'paused-broker': pausedBroker },
  ...draining,
  // Long enough for all 15 status checks.
  recoveryTimeout: 1500,
  contract: { served: isOrderServed },
  start({ stage }) {
    const harness = new MessageHarness(stage);
    const open = openKeys(stage, (state) => halfMessageIn(state) !== undefined);
    const recover = async (): Promise<void> => {
      await succeeds(harness.checkBack());
      await succeeds(stage.client('message-broker').ask('resume', {}));
    };
    harness.startService('stock-service');
    return {
      send: (one) => harness.placeOrder(one),
      recover,
      settle: () => drain(stage, () => open.size, { nudge: recover }).then(() => harness.waitUntilConsumed()),
    };
  },
};

export function reliableMessageSearch({ processes, watch }: Pick<LabSearch, 'processes' | 'watch'>): LabSearch {
  return {
    ...withServiceFaults({ processes, workload, silence: 700, recovered: 'order' }),
    watch,
    content: withFullStock,
    check(events) {
      const result = checkDelivery(events);
      // A status check that wins the race rolls back the only order.
      return result.name === 'nothing-due' && halfMessagesOf(events).length > 0
        ? { ...result, outcome: 'holds' }
        : result;
    },
    race: {
      contenders: [
        { process: 'order-service', during: 'order' },
        { process: 'order-service', during: 'check' },
      ],
      commands: 3,
      start: { side: 'after', operation: 'call prepare' },
      run: raceWithRecovery,
    },
  };
}
