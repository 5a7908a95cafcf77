import type { Database, RocketMqTools } from 'distributed-lab';

type Order = { id: string; customer: string; item: string; quantity: number; amount: number };

export const orderService = ({ database, rocketmq }: RocketMqTools) => ({
  async order(order: Order) {
    const { id, customer, item, quantity, amount } = order;
    const half = await rocketmq.prepare(id, JSON.stringify(order));
    await database.transaction(async ({ query }) => {
      // This row blocks concurrent status checks. If a check has already run, the insert throws.
      await query("INSERT INTO message_transaction (id, state) VALUES ($1, 'committed')", [id]);
      await query("INSERT INTO orders VALUES ($1, $2, $3, $4, $5, 'placed')", [id, customer, item, quantity, amount]);
    });
    // If the commit request is lost, the broker will run a status check later.
    await rocketmq.commit(half).catch(() => {});
    return { id };
  },

  async run() {
    for (;;) {
      const half = await rocketmq.nextCheck();
      // If the outcome is unknown, do not respond. The broker will check again.
      const state = await outcome(database, half.key).catch(() => 'unknown');
      if (state === 'committed') await rocketmq.commit(half);
      if (state === 'rolled-back') await rocketmq.rollback(half);
    }
  },
});

/** Returns a transaction's outcome and makes it final. Throws if the transaction is running. */
function outcome(database: Database, id: string): Promise<string | undefined> {
  return database.transaction(async ({ query }) => {
    await query("SET LOCAL lock_timeout = '50ms'");
    await query("INSERT INTO message_transaction (id, state) VALUES ($1, 'rolled-back') ON CONFLICT DO NOTHING", [id]);
    const { rows } = await query<{ state: string }>('SELECT state FROM message_transaction WHERE id = $1', [id]);
    return rows[0]?.state;
  });
}

export const stockService = ({ database, rocketmq }: RocketMqTools) => ({
  async run() {
    for (;;) {
      const message = await rocketmq.receive();
      const { id, item, quantity }: Order = JSON.parse(message.body);
      // The inbox key and the withdrawal commit in the same transaction.
      await database.transaction(async ({ query }) => {
        const { rowCount } = await query('INSERT INTO inbox VALUES ($1) ON CONFLICT DO NOTHING', [message.key]);
        if (rowCount === 0) return;
        await query('INSERT INTO withdrawal (order_id, item, quantity) VALUES ($1, $2, $3)', [id, item, quantity]);
      });
      await rocketmq.acknowledge(message);
    }
  },
});
