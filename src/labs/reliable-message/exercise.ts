import type { ServiceTools } from 'distributed-lab';

// Write a reliable message producer. A message must be delivered if and only if its order commits, no
// matter which process crashes or when. Every half message must eventually be delivered or discarded.
//
//   order  Writes the order, whose ID is new, and notifies the stock service.
//          It may report success only if the order is committed. An empty result is no report.
//   check  Handles the broker's status check for an unresolved half message, which can arrive while
//          `order` is still running. It receives { transaction } and returns one of:
//            { state: 'committed' }    The broker delivers the message.
//            { state: 'rolled-back' }  The broker discards the message.
//            { state: 'unknown' }      The broker checks again, up to 15 times in total.
//          An error, or no response within 400 ms, counts as 'unknown'. If the broker gives up,
//          an operator resumes the checks later.
//
// `call` sends these operations to 'message-broker':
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
//zh-cn 写一个可靠消息的生产者。不管哪个进程在何时宕机，当且仅当订单提交时，才能投递它的消息。
//zh-cn 每条半消息最终都必须被投递或丢弃。
//zh-cn
//zh-cn   order  写入订单（ID 总是新的），并通知库存服务。订单已提交才能报告成功，返回空值不算报告。
//zh-cn   check  处理 broker 对未决半消息的回查，回查可能在 `order` 仍在运行时到达。
//zh-cn          参数是 { transaction }，返回以下之一：
//zh-cn            { state: 'committed' }    broker 投递消息。
//zh-cn            { state: 'rolled-back' }  broker 丢弃消息。
//zh-cn            { state: 'unknown' }      broker 再次回查，总共最多 15 次。
//zh-cn          报错或 400 ms 内没有响应，都算 'unknown'。broker 放弃之后，运维人员会重新发起回查。
//zh-cn
//zh-cn 用 `call` 可以调用 'message-broker' 的这些操作：
//zh-cn
//zh-cn   send      { key, payload }          立即投递一条消息。
//zh-cn   prepare   { transaction, payload }  保存一条消费者看不到的半消息，以 { half } 返回它的 ID。
//zh-cn   commit    { half }                  投递半消息。
//zh-cn   rollback  { half }                  丢弃半消息。
//zh-cn
//zh-cn `key` 和 `transaction` 用订单的 ID，`payload` 用订单的 JSON。库存服务对每个 key 只处理一次。
//zh-cn
//zh-cn 你的数据库中有这些表：
//zh-cn   orders (id, customer, item, quantity, amount, status)
//zh-cn   message_transaction (id text PRIMARY KEY, state text, decided_at)
//zh-cn     `state` 是 'committed' 或 'rolled-back'。`decided_at` 由 Postgres 填写。
//rules general

// `database` is the service's own Postgres database, with `query`, `transaction` and `session`.
// `call(process, operation, request)` resolves to the response, and rejects if the call fails.
//zh-cn `database` 是这个服务自己的 Postgres，有 `query`、`transaction`、`session`。
//zh-cn `call(进程, 操作, 请求)` 返回响应，调用失败时抛出异常。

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
