import type { ServiceTools } from 'distributed-lab';

interface Order {
  readonly id: string;
  readonly customer: string;
  readonly item: string;
  readonly quantity: number;
  readonly amount: number;
}

/** SQLSTATE lock_not_available. */
const stillRunning = '55P03';

export const orderService = ({ database, call }: ServiceTools) => ({
  async order(order: Order) {
    const { id, customer, item, quantity, amount } = order;
    const payload = JSON.stringify(order);
    const { half } = await call<{ half: string }>('message-broker', 'prepare', { transaction: id, payload });
    // If this throws, a later status check determines the outcome.
    await database.transaction(async ({ query }) => {
      // Insert this row first to block concurrent checks. If a check already ran, this throws.
      await query("INSERT INTO message_transaction (id, state) VALUES ($1, 'committed')", [id]);
      await query("INSERT INTO orders VALUES ($1, $2, $3, $4, $5, 'placed')", [id, customer, item, quantity, amount]);
    });
    // If the commit request is lost, the broker will run a status check later.
    await call('message-broker', 'commit', { half }).catch(() => {});
    return { id };
  },

  async check({ transaction }: { transaction: string }) {
    try {
      return await database.transaction(async ({ query }) => {
        await query("SET LOCAL lock_timeout = '50ms'");
        // Record the rollback, so that a delayed transaction cannot commit after this check.
        const recordRollback =
          "INSERT INTO message_transaction (id, state) VALUES ($1, 'rolled-back') ON CONFLICT DO NOTHING";
        await query(recordRollback, [transaction]);
        const selectState = 'SELECT state FROM message_transaction WHERE id = $1';
        const { rows } = await query<{ state: string }>(selectState, [transaction]);
        return { state: rows[0]?.state };
      });
    } catch (error) {
      if ((error as { code?: unknown }).code === stillRunning) return { state: 'unknown' };
      throw error;
    }
  },
});
