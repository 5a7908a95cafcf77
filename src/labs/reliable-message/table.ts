import type { ServiceTools } from 'distributed-lab';

interface Order {
  readonly id: string;
  readonly customer: string;
  readonly item: string;
  readonly quantity: number;
  readonly amount: number;
}

/** Sends a half message first, and responds to a status check by looking up the order. */
export const orderService = ({ database, call }: ServiceTools) => ({
  async order(order: Order) {
    const { id, customer, item, quantity, amount } = order;
    const payload = JSON.stringify(order);
    const { half } = await call<{ half: string }>('message-broker', 'prepare', { transaction: id, payload });
    await database.transaction(async ({ query }) => {
      await query("INSERT INTO orders VALUES ($1, $2, $3, $4, $5, 'placed')", [id, customer, item, quantity, amount]);
    });
    await call('message-broker', 'commit', { half });
    return { id };
  },

  async check({ transaction }: { transaction: string }) {
    const { rowCount } = await database.query('SELECT FROM orders WHERE id = $1', [transaction]);
    return { state: rowCount === 1 ? 'committed' : 'rolled-back' };
  },
});
