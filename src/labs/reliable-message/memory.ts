import type { ServiceTools } from 'distributed-lab';

interface Order {
  readonly id: string;
  readonly customer: string;
  readonly item: string;
  readonly quantity: number;
  readonly amount: number;
}

/** Sends a half message first, and keeps each transaction's outcome in memory. */
export const orderService = ({ database, call }: ServiceTools) => {
  const states = new Map<string, 'committed' | 'rolled-back'>();

  return {
    async order(order: Order) {
      const { id, customer, item, quantity, amount } = order;
      const payload = JSON.stringify(order);
      const { half } = await call<{ half: string }>('message-broker', 'prepare', { transaction: id, payload });
      try {
        await database.transaction(async ({ query }) => {
          const values = [id, customer, item, quantity, amount];
          await query("INSERT INTO orders VALUES ($1, $2, $3, $4, $5, 'placed')", values);
        });
      } catch (error) {
        states.set(id, 'rolled-back');
        await call('message-broker', 'rollback', { half });
        throw error;
      }
      states.set(id, 'committed');
      await call('message-broker', 'commit', { half });
      return { id };
    },

    async check({ transaction }: { transaction: string }) {
      return { state: states.get(transaction) ?? 'unknown' };
    },
  };
};
