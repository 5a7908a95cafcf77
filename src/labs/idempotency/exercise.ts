import type { RedisTools, ServiceTools, Session } from 'distributed-lab';

// Charge each payment exactly once, no matter how many requests arrive or which instances receive
// them. A charge deducts the payment's amount from the customer's account, changes no other account,
// and inserts a `charge` row. Every duplicate must get the same status and charge ID as the original.
//
//   pay  Receives { key, order, customer, amount }. Returns { status, body }, where `status` is:
//        201  The payment was charged. `body` contains the charge's ID as { charge }.
//        402  The balance is too low. It can be topped up between requests.
//        409  The same payment is in progress.
//        422  The key was already used with a different amount or order. No two customers share a key.
//
// Five instances run this code behind a load balancer. If an instance crashes, its response is lost or
// it returns 409, the load balancer tries the next instance after 100 ms. It does not retry an error.
// Every payment must get a final status within 15 attempts, even if an instance crashes. If a server
// fails, you may fail with an error, and the customer sends the payment again. You do not have to use
// Redis, which can lose its data.
//
// Your database has these tables:
//
//   account (owner, balance)
//   charge (id, order_id, customer, amount)
//     Postgres generates `id`.
//   idempotency_key (key text PRIMARY KEY, fingerprint text NOT NULL, answer json, created)
//zh-cn 不管收到多少次请求、落在哪个实例上，每笔付款都必须恰好扣款一次。扣款是指从顾客的账户扣除付款金额，
//zh-cn 不改动其他账户，并插入一行 `charge`。每个重复请求得到的状态码和扣款 ID 都必须与原请求相同。
//zh-cn
//zh-cn   pay  参数是 { key, order, customer, amount }。返回 { status, body }，其中 `status` 是：
//zh-cn        201  扣款成功。`body` 以 { charge } 给出扣款的 ID。
//zh-cn        402  余额不足。两次请求之间，账户可能被充值。
//zh-cn        409  同一笔付款正在处理。
//zh-cn        422  这个 key 已被金额或订单不同的请求用过。不同的顾客不会使用同一个 key。
//zh-cn
//zh-cn 五个实例在负载均衡后面运行这份代码。实例宕机、响应丢失或返回 409 时，负载均衡会在 100 ms 后尝试下一个实例，
//zh-cn 但不会重试报错的请求。即使有实例宕机，每笔付款也必须在 15 次尝试之内得到最终的状态码。
//zh-cn 服务器出故障时可以报错，顾客会重新发送这笔付款。Redis 可以不用，它可能丢失数据。
//zh-cn
//zh-cn 你的数据库中有这些表：
//zh-cn
//zh-cn   account (owner, balance)
//zh-cn   charge (id, order_id, customer, amount)
//zh-cn     `id` 由 Postgres 生成。
//zh-cn   idempotency_key (key text PRIMARY KEY, fingerprint text NOT NULL, answer json, created)
//rules general

// `database` is the service's own Postgres database, with `query`, `transaction` and `session`.
// `redis` is an ioredis connection. `pause(ms)` sleeps for `ms` milliseconds.
//zh-cn `database` 是这个服务自己的 Postgres，有 `query`、`transaction`、`session`。`redis` 是一个 ioredis 连接。
//zh-cn `pause(ms)` 用来等待。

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
