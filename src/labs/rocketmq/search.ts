/**
 * The fault search for the producer and consumer. The broker creates the duplicates itself: if a status check overtakes
 * a paused order, both commit the message.
 */

import type { LabSearch } from '../../course/lab-search.ts';
import { drain, draining } from '../../course/workloads/messaging/drain.ts';
import { laterOrder, messageModel, ordinary, type State } from '../../course/workloads/messaging/model.ts';
import type { Asked } from '../../course/workloads/messaging/order-calls.ts';
import { isOrderServed } from '../../course/workloads/messaging/order-contract.ts';
import type { Order } from '../../course/workloads/messaging/stock-withdrawals.ts';
import { withFullStock } from '../../course/workloads/orders/order-inputs.ts';
import { withServiceFaults } from '../../engine/search/service-faults.ts';
import { finishes } from '../../engine/search/workload/blocking.ts';
import type { Workload } from '../../engine/search/workload/workload.ts';
import { BrokerHarness, consumer, producer } from './harness.ts';

/** The broker checks an unresolved half message within this many milliseconds. */
const checked = 2000;

const workload: Workload<Order, State, Asked> = {
  model: messageModel,
  inputs: { ordinary },
  situations: { 'later-order': laterOrder },
  background: [producer, consumer],
  ...draining,
  recoveryTimeout: checked,
  contract: { served: isOrderServed },
  start({ stage }) {
    const harness = new BrokerHarness(stage);
    return {
      send: (one) => harness.placeOrder(one),
      // The broker runs status checks on its own schedule.
      recover: () => harness.waitForChecks().then(() => finishes(stage, harness.waitUntilIdle())),
      async settle() {
        const drained = (): Promise<boolean> => drain(stage, () => harness.outstanding, { stallTimeout: 5 * checked });
        if ((await drained()) && (await harness.resume())) await drained();
      },
    };
  },
};

export function brokerSearch({ processes, watch, check }: Pick<LabSearch, 'processes' | 'watch' | 'check'>): LabSearch {
  return {
    ...withServiceFaults({ processes, workload, recovered: 'order' }),
    watch,
    content: withFullStock,
    check,
  };
}
