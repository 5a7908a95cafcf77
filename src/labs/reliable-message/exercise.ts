import type { ServiceTools } from 'distributed-lab';

// Write the producer of a reliable message: an order and its message are both there or neither, whatever dies and whenever.
//
//   order  writes the order, and has the stock hear of it.
//   check  is asked by the broker about a half message of which it has heard nothing: { transaction }. It returns
//          { state: 'committed' }, and the message is delivered; { state: 'rolled-back' }, and it is dropped;
//          { state: 'unknown' }, and the broker asks again, 15 times in all. An error, or no answer, is 'unknown', too.
//
// `call('message-broker', operation, request)`:
//
//   send      { key, payload }          delivers a message at once
//   prepare   { transaction, payload }  keeps a half message, which nobody receives; returns { half }, its name
//   commit    { half }                  delivers it
//   rollback  { half }                  drops it
//
// The key, or the transaction, is the order's id; the payload is the order as JSON. The stock takes each key once.
//
// Your database has
//   orders (id, customer, item, quantity, amount, status)
//   message_transaction (id text PRIMARY KEY, state text, decided_at): state is 'committed' or 'rolled-back', decided_at
//   is set by Postgres
//zh-cn 写可靠消息的生产者：不管谁、什么时候宕机，订单和它的消息要么都在，要么都不在。
//zh-cn
//zh-cn   order  写订单，并且让库存知道。
//zh-cn   check  broker 一直没听到某条半消息的结果，就来回查：{ transaction }。返回
//zh-cn          { state: 'committed' }，消息投递；{ state: 'rolled-back' }，消息丢弃；
//zh-cn          { state: 'unknown' }，broker 过一会儿再问，一共 15 次。抛异常或没有回答，也算 'unknown'。
//zh-cn
//zh-cn `call('message-broker', 操作, 请求)`：
//zh-cn
//zh-cn   send      { key, payload }          立刻投递一条消息
//zh-cn   prepare   { transaction, payload }  存一条半消息，谁也收不到；返回 { half }，它的名字
//zh-cn   commit    { half }                  投递它
//zh-cn   rollback  { half }                  丢弃它
//zh-cn
//zh-cn key 和 transaction 都是订单的 id；payload 是订单的 JSON。同一个 key，库存只处理一次。
//zh-cn
//zh-cn 你的库里有：
//zh-cn   orders (id, customer, item, quantity, amount, status)
//zh-cn   message_transaction (id text PRIMARY KEY, state text, decided_at)：state 是 'committed' 或 'rolled-back'，
//zh-cn   decided_at 由 Postgres 填

// `database` is yours: `query`, `transaction`, `session`.
//zh-cn `database` 是你的，有 `query`、`transaction`、`session`。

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
