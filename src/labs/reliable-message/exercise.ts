import type { ServiceTools } from 'distributed-lab';

// Write a reliable message producer. A message must be delivered if and only if its order commits,
// no matter which process crashes or when. A transaction or a check can be up to 12 hours late.
//
//   order  Writes the order and notifies the stock service.
//   check  Handles the broker's status check for an unresolved half message. It receives
//          { transaction } and returns one of:
//            { state: 'committed' }    The broker delivers the message.
//            { state: 'rolled-back' }  The broker discards the message.
//            { state: 'unknown' }      The broker checks again, up to 15 times in total.
//          An error or a missing response counts as 'unknown'.
//
// `call('message-broker', operation, request)` supports these operations:
//
//   send      { key, payload }          Delivers a message immediately.
//   prepare   { transaction, payload }  Stores a half message, which consumers cannot see.
//                                       Returns its ID as { half }.
//   commit    { half }                  Delivers the half message.
//   rollback  { half }                  Discards the half message.
//
// Use the order ID as `key` or `transaction`, and the order's JSON as `payload`. The stock service
// processes each key only once.
//
// Your database has these tables:
//   orders (id, customer, item, quantity, amount, status)
//   message_transaction (id text PRIMARY KEY, state text, decided_at)
//     `state` is 'committed' or 'rolled-back'. Postgres sets `decided_at`.
//zh-cn 写可靠消息的生产者：不管谁、什么时候宕机，订单和它的消息要么都在，要么都不在。事务和回查最多可能晚 12 小时。
//zh-cn
//zh-cn   order  写订单，并且通知库存服务。
//zh-cn   check  broker 一直没收到某条半消息的结果，就来回查：{ transaction }。返回
//zh-cn          { state: 'committed' }，消息投递；{ state: 'rolled-back' }，消息丢弃；
//zh-cn          { state: 'unknown' }，broker 过一会儿再回查，一共 15 次。抛异常或没有响应，也算 'unknown'。
//zh-cn
//zh-cn `call('message-broker', 操作, 请求)`：
//zh-cn
//zh-cn   send      { key, payload }          立刻投递一条消息
//zh-cn   prepare   { transaction, payload }  存一条半消息，消费者看不到；返回 { half }，即它的 ID
//zh-cn   commit    { half }                  投递它
//zh-cn   rollback  { half }                  丢弃它
//zh-cn
//zh-cn key 和 transaction 都是订单的 id；payload 是订单的 JSON。同一个 key，库存只处理一次。
//zh-cn
//zh-cn 你的库里有：
//zh-cn   orders (id, customer, item, quantity, amount, status)
//zh-cn   message_transaction (id text PRIMARY KEY, state text, decided_at)：state 是 'committed' 或 'rolled-back'，
//zh-cn   decided_at 由 Postgres 填

// `database` is the service's own Postgres database, with `query`, `transaction` and `session`.
//zh-cn `database` 是这个服务自己的 Postgres，有 `query`、`transaction`、`session`。

interface Order {
  readonly id: string;
  readonly customer: string;
  readonly item: string;
  readonly quantity: number;
  readonly amount: number;
}

export const orderService = ({ database, call }: ServiceTools) => ({
  async order(order: Order) {
    const { id, customer, item, quantity, amount } = order;
    await database.transaction(async ({ query }) => {
      await query("INSERT INTO orders VALUES ($1, $2, $3, $4, $5, 'placed')", [id, customer, item, quantity, amount]);
    });
    await call('message-broker', 'send', { key: id, payload: JSON.stringify(order) });
    return { id };
  },

  async check(_: { transaction: string }) {
    return { state: 'unknown' };
  },
});
