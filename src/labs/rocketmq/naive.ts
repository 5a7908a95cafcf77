import type { RocketMqTools } from 'distributed-lab';

type Order = { id: string; customer: string; item: string; quantity: number; amount: number };

/** Sends a half message first, and responds to a status check by looking up the order. */
export const orderService = ({ database, rocketmq }: RocketMqTools) => ({
  async order(order: Order) {
    const { id, customer, item, quantity, amount } = order;
    const half = await rocketmq.prepare(id, JSON.stringify(order));
    await database.transaction(async ({ query }) => {
      await query("INSERT INTO orders VALUES ($1, $2, $3, $4, $5, 'placed')", [id, customer, item, quantity, amount]);
    });
    await rocketmq.commit(half);
    return { id };
  },

  async run() {
    for (;;) {
      const half = await rocketmq.nextCheck();
      const { rowCount } = await database.query('SELECT FROM orders WHERE id = $1', [half.key]);
      if (rowCount === 1) await rocketmq.commit(half);
      else await rocketmq.rollback(half);
    }
  },
});

/** Deduplicates messages with an in-memory set of keys. */
export const stockService = ({ database, rocketmq }: RocketMqTools) => ({
  async run() {
    const seen = new Set<string>();
    for (;;) {
      const message = await rocketmq.receive();
      const { id, item, quantity }: Order = JSON.parse(message.body);
      if (!seen.has(message.key)) {
        await database.query('INSERT INTO withdrawal (order_id, item, quantity) VALUES ($1, $2, $3)', [
          id,
          item,
          quantity,
        ]);
      }
      seen.add(message.key);
      await rocketmq.acknowledge(message);
    }
  },
});
