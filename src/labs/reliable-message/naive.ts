import type { ServiceTools } from 'distributed-lab';

interface Order {
  readonly id: string;
  readonly customer: string;
  readonly item: string;
  readonly quantity: number;
  readonly amount: number;
}

/** Writes the order, then sends the message. */
export const orderService = ({ database, call }: ServiceTools) => ({
  async order(order: Order) {
    const { id, customer, item, quantity, amount } = order;
    await database.transaction(async ({ query }) => {
      await query("INSERT INTO orders VALUES ($1, $2, $3, $4, $5, 'placed')", [id, customer, item, quantity, amount]);
    });
    await call('message-broker', 'send', { key: id, payload: JSON.stringify(order) });
    return { id };
  },

  /** Never called, because this producer sends no half messages. */
  async check() {
    return { state: 'unknown' };
  },
});
