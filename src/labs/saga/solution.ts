import type { ServiceTools } from 'distributed-lab';

interface Order {
  readonly id: string;
}

interface Outcome {
  readonly state: 'done' | 'refused' | 'compensated' | 'unknown';
  readonly reason?: string;
}

type State = 'running' | 'approving' | 'compensating' | 'approved' | 'rejected';

const forever = Number.POSITIVE_INFINITY;

export const coordinator = ({ database, call, pause }: ServiceTools) => {
  /** Retries with backoff. Returns 'unknown' if none of the `tries` attempts gets a response. */
  async function retry(tries: number, send: () => Promise<Outcome>): Promise<Outcome> {
    for (let attempt = 1; ; attempt += 1) {
      try {
        return await send();
      } catch (error) {
        if (attempt >= tries) return { state: 'unknown', reason: String(error) };
        await pause(Math.min(20 * 2 ** attempt, 200));
      }
    }
  }

  async function succeeds(step: () => Promise<Outcome>): Promise<boolean> {
    const { state } = await retry(4, step);
    return state === 'done';
  }

  /** Changes the state only if it is still `from`, because another coordinator may be ahead. Returns the stored state. */
  async function advance({ id }: Order, from: State, to: State): Promise<State> {
    const { rows } = await database.query<{ state: State }>(
      'UPDATE saga_log SET state = CASE WHEN state = $2 THEN $3 ELSE state END WHERE id = $1 RETURNING state',
      [id, from, to],
    );
    return rows[0]?.state ?? from;
  }

  /** Runs every step from the start. Steps that already ran return their earlier result. */
  async function runSteps(order: Order): Promise<boolean> {
    // Reserve before charging, so that a sold-out item never causes a visible charge and refund.
    return (
      (await succeeds(() => call('order-service', 'open', order))) &&
      (await succeeds(() => call('stock-service', 'reserve', order))) &&
      (await succeeds(() => call('account-service', 'charge', order)))
    );
  }

  /** Compensates all steps in reverse order, since even unacknowledged steps can take effect. */
  async function compensate(order: Order): Promise<void> {
    await retry(forever, () => call('account-service', 'refund', order));
    await retry(forever, () => call('stock-service', 'unreserve', order));
    await retry(forever, () => call('order-service', 'reject', order));
  }

  /** Logs the decision before acting on it. The first decision is final, and every coordinator follows it. */
  async function drive(order: Order, from: State) {
    let state = from;
    if (state === 'running') {
      const decision = (await runSteps(order)) ? 'approving' : 'compensating';
      state = await advance(order, 'running', decision);
    }
    if (state === 'approving') {
      await retry(forever, () => call('order-service', 'approve', order));
      state = await advance(order, 'approving', 'approved');
    }
    if (state === 'compensating') {
      await compensate(order);
      state = await advance(order, 'compensating', 'rejected');
    }
    return { order: order.id, state };
  }

  return {
    async order(order: Order) {
      await database.query(`INSERT INTO saga_log VALUES ($1, $2, 'running')`, [order.id, JSON.stringify(order)]);
      return drive(order, 'running');
    },

    async recover() {
      const { rows } = await database.query<{ request: Order; state: State }>(
        `SELECT request, state FROM saga_log WHERE state NOT IN ('approved', 'rejected')`,
      );
      for (const { request, state } of rows) await drive(request, state);
    },
  };
};
