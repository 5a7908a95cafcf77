/** The fault search for the outbox producer and its consumer. */

import type { LabSearch } from '../../course/lab-search.ts';
import { drain, draining } from '../../course/workloads/messaging/drain.ts';
import { messageModel, type State } from '../../course/workloads/messaging/model.ts';
import type { Asked } from '../../course/workloads/messaging/order-calls.ts';
import { isOrderServed } from '../../course/workloads/messaging/order-contract.ts';
import type { Order } from '../../course/workloads/messaging/stock-withdrawals.ts';
import { withFullStock } from '../../course/workloads/orders/order-inputs.ts';
import type { FaultCase } from '../../engine/search/fault-case-plan.ts';
import { withServiceFaults } from '../../engine/search/service-faults.ts';
import { finishes } from '../../engine/search/workload/blocking.ts';
import { backlogScript } from '../../engine/search/workload/generate-scripts.ts';
import type { Workload } from '../../engine/search/workload/workload.ts';
import type { Stage } from '../../engine/stage/stage.ts';
import { checkConsumer } from './consumer-checker.ts';
import { OutboxHarness } from './harness.ts';
import { inputs, situations } from './model.ts';

/**
 * Waits for the relay and the consumer. A duplicate has no effect to wait for, and a consumer does not have to acknowledge
 * it, so that wait ends after `quiet` milliseconds without a new command.
 */
export async function drainMessages(stage: Stage, harness: OutboxHarness, quiet?: number): Promise<void> {
  if (await drain(stage, () => harness.outstanding)) await finishes(stage, harness.waitUntilCaughtUp(), quiet);
}

const workload: Workload<Order, State, Asked> = {
  model: messageModel,
  inputs,
  situations,
  steps: [['ordinary']],
  background: ['relay', 'stock-service'],
  ...draining,
  contract: { served: isOrderServed },
  start({ stage }) {
    const harness = new OutboxHarness(stage);
    return {
      send: (one) => harness.placeOrder(one),
      redeliver: () => stage.client('relay').ask('resend', {}),
      settle: () => drainMessages(stage, harness),
    };
  },
};

/** A consumer's first read is usually empty, so these cases lose the responses that carry a backlog. */
const lostDeliveries = [1, 2].map(
  (nth): FaultCase => ({
    id: 'hold:discard-once',
    nth,
    until: { replies: 1, most: 800 },
    appliesAt: ({ operation }) => operation === 'redis.xreadgroup',
    script: () => backlogScript(workload, 0),
  }),
);

export function messageTableSearch({ processes, watch }: Pick<LabSearch, 'processes' | 'watch'>): LabSearch {
  return {
    ...withServiceFaults({ processes, workload, cases: lostDeliveries }),
    watch,
    content: withFullStock,
    supervised: ['stock-service'],
    check: checkConsumer,
  };
}
