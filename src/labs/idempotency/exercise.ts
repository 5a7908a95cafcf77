import type { RedisTools, ServiceTools, Session } from 'distributed-lab';

// Charge each payment exactly once, no matter how many requests arrive or which instances receive
// them. Every duplicate must get the same response as the first request.
//
// Five instances run this code behind a load balancer. If an instance crashes or its response is
// lost, the load balancer retries on the next instance. A duplicate can arrive up to 12 hours late.
//
//   pay   Charges a payment and returns an HTTP-style status:
//         201   The payment was charged. For a duplicate, return the original charge.
//         402   The balance is too low.
//         409   The same payment is in progress. The load balancer retries after 100 ms, for up
//               to 15 attempts in total.
//         422   The key was already used with a different amount or order.
//
// Your database has these tables:
//
//   account (owner, balance)
//   charge (id, order_id, customer, amount)
//     Postgres generates `id`.
//   idempotency_key (key text PRIMARY KEY, fingerprint text NOT NULL, answer json, created)
//zh-cn 同一笔付款不管请求多少次、落在哪个实例上，都只扣一次款，每个请求得到的都是第一次的响应。重复请求最晚 12 小时后到达。
//zh-cn 五个实例跑这份代码，前面是负载均衡。实例宕机或者响应丢了，它就换下一个实例重试；正在处理的，它过一会儿再重试。
//zh-cn
//zh-cn   pay   扣款，并像 HTTP 那样返回状态码：
//zh-cn         201   扣款成功；以前扣过的，也返回 201 和那一笔扣款
//zh-cn         402   余额不足
//zh-cn         409   同一笔付款正在处理：负载均衡 100 ms 后再重试，一共最多 15 次
//zh-cn         422   这个 key 是另一个请求的：金额或订单变了，就是另一个请求
//zh-cn
//zh-cn 你的库里有：
//zh-cn
//zh-cn   account (owner, balance)
//zh-cn   charge (id, order_id, customer, amount)：`id` 由 Postgres 填
//zh-cn   idempotency_key (key text PRIMARY KEY, fingerprint text NOT NULL, answer json, created)

// `database` is the service's own Postgres database, with `query`, `transaction` and `session`.
// `redis` is an ioredis connection, which you do not have to use. `pause(ms)` waits for the given
// number of milliseconds.
//zh-cn `database` 是这个服务自己的 Postgres，有 `query`、`transaction`、`session`。`redis` 是一个 ioredis 连接，
//zh-cn 可以不用。`pause(ms)` 用来等待。

interface Payment {
  readonly key: string;
  readonly order: string;
  readonly customer: string;
  readonly amount: number;
}

interface Answer {
  readonly status: number;
  readonly body: unknown;
}

/** Debits the account and records the charge. */
/**zh-cn 扣款，并记下来。 */
async function charge({ query }: Session, { order, customer, amount }: Payment): Promise<Answer> {
  const { rowCount } = await query('UPDATE account SET balance = balance - $2 WHERE owner = $1 AND balance >= $2', [
    customer,
    amount,
  ]);
  if (rowCount === 0) return { status: 402, body: { error: 'There is not enough money.' } };
  const { rows } = await query<{ id: string }>(
    'INSERT INTO charge (order_id, customer, amount) VALUES ($1, $2, $3) RETURNING id',
    [order, customer, amount],
  );
  return { status: 201, body: { charge: rows[0]?.id, amount } };
}

export const payments = ({ database }: ServiceTools & RedisTools) => ({
  async pay(payment: Payment): Promise<Answer> {
    return database.transaction((session) => charge(session, payment));
  },
});
