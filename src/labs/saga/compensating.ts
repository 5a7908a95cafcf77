import type { ServiceTools } from 'distributed-lab';

interface Order {
  readonly id: string;
}

interface Outcome {
  readonly state: 'done' | 'refused' | 'compensated';
  readonly reason?: string;
}

const steps = [
  { service: 'order-service', operation: 'open', compensation: 'reject' },
  { service: 'account-service', operation: 'charge', compensation: 'refund' },
  { service: 'stock-service', operation: 'reserve', compensation: 'unreserve' },
  { service: 'order-service', operation: 'approve' },
];

/** Compensates the acknowledged steps in reverse order. Progress is tracked only in memory. */
export const coordinator = ({ call }: ServiceTools) => ({
  async order(order: Order) {
    const done: typeof steps = [];
    try {
      for (const step of steps) {
        const { state, reason } = await call<Outcome>(step.service, step.operation, order);
        if (state !== 'done') throw new Error(`${step.service} ${step.operation}: ${reason}`);
        done.push(step);
      }
      return { order: order.id, state: 'approved' };
    } catch (error) {
      for (const { service, compensation } of done.reverse()) {
        if (compensation) await call(service, compensation, order);
      }
      return { order: order.id, state: 'rejected', reason: String(error) };
    }
  },

  async recover() {},
});
