import type { ServiceTools } from 'distributed-lab';

interface Order {
  readonly id: string;
}

interface Outcome {
  readonly state: 'done' | 'refused' | 'compensated';
  readonly reason?: string;
}

const steps = [
  { service: 'order-service', operation: 'open' },
  { service: 'account-service', operation: 'charge' },
  { service: 'stock-service', operation: 'reserve' },
  { service: 'order-service', operation: 'approve' },
];

/** Runs the steps in order and stops at the first failure, without compensating. */
export const coordinator = ({ call }: ServiceTools) => ({
  async order(order: Order) {
    for (const { service, operation } of steps) {
      const { state, reason } = await call<Outcome>(service, operation, order);
      if (state !== 'done') return { order: order.id, state: 'rejected', reason };
    }
    return { order: order.id, state: 'approved' };
  },

  async recover() {},
});
