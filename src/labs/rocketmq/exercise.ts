import type { RocketMqTools } from 'distributed-lab';

// Deduct stock exactly once for each committed order, and never for an uncommitted order.
//
//   orderService.order  Writes the order and notifies the stock service.
//   orderService.run    Responds to the broker's status checks with a commit or a rollback. If you
//                       send neither, the broker checks again.
//   stockService.run    Inserts a withdrawal for each order.
//
// A transaction, check or duplicate can be 12 hours late. Each service has its own `database`:
//
//   orders (id, customer, item, quantity, amount, status)
//   message_transaction (id PRIMARY KEY, state)
//     `state` is 'committed' or 'rolled-back'.
//
//   withdrawal (order_id, item, quantity)
//   inbox (key PRIMARY KEY)
//zh-cn 每笔已提交的订单恰好出库一次，没提交的不许出库。
//zh-cn
//zh-cn   orderService.order  写订单，并通知库存服务。
//zh-cn   orderService.run    响应 broker 的回查：commit、rollback，或者不响应，等它再次回查。
//zh-cn   stockService.run    为每笔订单写一条出库记录。
//zh-cn
//zh-cn 事务、回查和重复消息最多可能晚 12 小时。两个服务各有自己的 `database`：
//zh-cn
//zh-cn   orders (id, customer, item, quantity, amount, status)
//zh-cn   message_transaction (id PRIMARY KEY, state)：'committed' 或 'rolled-back'
//zh-cn
//zh-cn   withdrawal (order_id, item, quantity)
//zh-cn   inbox (key PRIMARY KEY)

type Order = { id: string; customer: string; item: string; quantity: number; amount: number };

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
