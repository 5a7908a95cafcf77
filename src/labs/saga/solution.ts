import type { ServiceTools } from 'distributed-lab';

interface Order {
  readonly id: string;
}

interface Outcome {
  readonly state: 'done' | 'refused' | 'compensated' | 'unknown';
  readonly reason?: string;
}

type State = 'running' | 'compensating' | 'approved' | 'rejected';

interface Step {
  readonly service: string;
  readonly operation: string;
  readonly compensation?: string;
}

// Reserve before charging, so that a sold-out item never causes a visible charge and refund.
const steps: readonly Step[] = [
  { service: 'order-service', operation: 'open', compensation: 'reject' },
  { service: 'stock-service', operation: 'reserve', compensation: 'unreserve' },
  { service: 'account-service', operation: 'charge', compensation: 'refund' },
  { service: 'order-service', operation: 'approve' },
];

export const coordinator = ({ database, call, pause }: ServiceTools) => {
  /** Retries with backoff. Returns 'unknown' if none of the `tries` attempts gets a response. */
  async function ask(service: string, operation: string, order: Order, tries: number): Promise<Outcome> {
    for (let attempt = 1; ; attempt += 1) {
      try {
        return await call<Outcome>(service, operation, order);
      } catch (error) {
        if (attempt >= tries) return { state: 'unknown', reason: String(error) };
        await pause(Math.min(20 * 2 ** attempt, 200));
      }
    }
  }

  async function logState(state: State, { id }: Order): Promise<void> {
    await database.query('UPDATE saga_log SET state = $2 WHERE id = $1', [id, state]);
  }

  /** Runs every step from the start. Steps that already ran return their earlier result. */
  async function runSteps(order: Order): Promise<boolean> {
    for (const { service, operation, compensation } of steps) {
      const { state } = await ask(service, operation, order, compensation ? 4 : Number.POSITIVE_INFINITY);
      if (state !== 'done') return false;
    }
    return true;
  }

  /** Compensates all steps in reverse order, since even unacknowledged steps can take effect. */
  async function compensate(order: Order): Promise<void> {
    for (const { service, compensation } of steps.toReversed()) {
      if (compensation) await ask(service, compensation, order, Number.POSITIVE_INFINITY);
    }
  }

  async function drive(order: Order, from: State) {
    let compensating = from === 'compensating';
    if (!compensating && !(await runSteps(order))) {
      await logState('compensating', order);
      compensating = true;
    }
    if (compensating) await compensate(order);
    const state = compensating ? 'rejected' : 'approved';
    await logState(state, order);
    return { order: order.id, state };
  }

  return {
    async order(order: Order) {
      await database.query(`INSERT INTO saga_log VALUES ($1, $2, 'running')`, [order.id, JSON.stringify(order)]);
      return drive(order, 'running');
    },

    async recover() {
      const { rows } = await database.query<{ request: Order; state: State }>(
        `SELECT request, state FROM saga_log WHERE state IN ('running', 'compensating')`,
      );
      for (const { request, state } of rows) await drive(request, state);
    },
  };
};
