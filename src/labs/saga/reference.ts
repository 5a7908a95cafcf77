/** The reference coordinator, built on `patterns/saga.ts`. The services use `patterns/saga-step.ts`. */
import type { ServiceTools } from 'distributed-lab';
import { type Json, nextLeaseEnd, type Orchestrator, resumeSagas, runSaga } from '../../patterns/saga.ts';

interface Order {
  readonly [field: string]: Json;
  readonly id: string;
}

/** The charge is the pivot. It is never refunded, so every other step that can be refused runs before it. */
const steps = [
  { service: 'order-service', operation: 'open', compensation: 'reject' },
  { service: 'stock-service', operation: 'reserve', compensation: 'unreserve' },
  { service: 'account-service', operation: 'charge', compensation: 'prevent', pivot: true },
  { service: 'order-service', operation: 'approve' },
];

const ending = { done: 'approved', compensated: 'rejected', running: 'pending', compensating: 'pending' } as const;

export const coordinator = ({ database, call, pause }: ServiceTools) => {
  const orchestrator: Orchestrator = {
    log: database,
    call: (service, operation, message) => call(service, operation, (message as { request: Json }).request),
    lease: 300,
    backoff: 20,
    longestPause: 200,
  };
  return {
    async order(order: Order) {
      const { state, reason } = await runSaga(orchestrator, order.id, steps, order);
      return { order: order.id, state: ending[state], reason };
    },

    /** Resumes unfinished sagas, waiting for the previous coordinator's lease on each saga to expire. */
    async recover() {
      for (;;) {
        await resumeSagas(orchestrator);
        const ms = await nextLeaseEnd(database);
        if (ms === undefined) return;
        await pause(ms);
      }
    },
  };
};
