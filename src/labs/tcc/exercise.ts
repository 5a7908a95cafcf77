import type { ServiceTools, Session } from 'distributed-lab';

// Write the account service for a TCC transaction. A confirmed order must be paid exactly once, and
// a canceled order must leave no money reserved, however often or late the requests arrive.
//
//   try      Reserves the order's amount. Returns { state: 'tried' } or
//            { state: 'refused', reason }.
//   confirm  Pays with the reserved money and records a payment. Returns { state: 'confirmed' }.
//   cancel   Releases the reserved money. Returns { state: 'cancelled' }.
//
// Each operation receives { branch, request }: the branch ID and the order. Any request can arrive
// twice, late, or without the request that should precede it. If you throw, the coordinator may
// retry. It calls cancel even after try has returned 'refused'.
//
// Your database has these tables:
//   account   (owner text PRIMARY KEY, balance bigint CHECK (balance >= 0), reserved bigint)
//   payment   (id bigint GENERATED ALWAYS AS IDENTITY, order_id text, customer text, amount bigint)
//   tcc_fence (branch text PRIMARY KEY,
//              state text CHECK (state IN ('tried', 'confirmed', 'cancelled')), request jsonb)
// tcc_fence is initially empty.
//zh-cn 写 TCC 事务里的账户服务：不管请求怎么来、来几次，效果都只有一次。
//zh-cn
//zh-cn   try      预留一笔订单的钱。返回 { state: 'tried' }，或者 { state: 'refused', reason }。
//zh-cn   confirm  用预留的钱付款，并写一行 payment。返回 { state: 'confirmed' }
//zh-cn   cancel   退回预留。返回 { state: 'cancelled' }
//zh-cn
//zh-cn 三个操作的参数都是 { branch, request }：分支的名字和订单。每一个都可能来两次、迟到，或者前一个还没来它先来。
//zh-cn 抛异常表示可以重试；即使返回了 'refused'，cancel 照样会来。
//zh-cn
//zh-cn 你的表有：
//zh-cn   account   (owner text PRIMARY KEY, balance bigint CHECK (balance >= 0), reserved bigint)
//zh-cn   payment   (id bigint GENERATED ALWAYS AS IDENTITY, order_id text, customer text, amount bigint)
//zh-cn   tcc_fence (branch text PRIMARY KEY, state text CHECK (state IN ('tried', 'confirmed', 'cancelled')), request jsonb)
//zh-cn 最后一张一开始是空的。

// `database.transaction(async (session) => …)` runs its `session.query(statement, values)` calls in
// one transaction, which rolls back if the callback throws. `database.query` runs a statement in
// its own transaction. Both query functions resolve to { rows, rowCount }.
//zh-cn `database.transaction(async (session) => …)` 提交 `session.query(语句, 参数)` 做的改动，抛异常就回滚；
//zh-cn `database.query` 自己就是一个事务。两种 query 都返回 { rows, rowCount }。

interface Order {
  readonly id: string;
  readonly customer: string;
  readonly amount: number;
}

interface Message {
  readonly branch: string;
  readonly request: Order;
}

/** Reserves the order's amount. Returns false if the balance is too low. */
/**zh-cn 预留钱。不够就返回 false。 */
async function reserve({ query }: Session, { customer, amount }: Order): Promise<boolean> {
  const { rowCount } = await query(
    'UPDATE account SET balance = balance - $2, reserved = reserved + $2 WHERE owner = $1 AND balance >= $2',
    [customer, amount],
  );
  return rowCount === 1;
}

/** Pays the shop with the reserved money. */
/**zh-cn 用预留的钱付款。 */
async function pay({ query }: Session, { id, customer, amount }: Order): Promise<void> {
  await query('UPDATE account SET reserved = reserved - $2 WHERE owner = $1', [customer, amount]);
  await query(`UPDATE account SET balance = balance + $1 WHERE owner = 'shop'`, [amount]);
  await query('INSERT INTO payment (order_id, customer, amount) VALUES ($1, $2, $3)', [id, customer, amount]);
}

/** Releases the reserved money back to the customer's balance. */
/**zh-cn 退回预留的钱。 */
async function unreserve({ query }: Session, { customer, amount }: Order): Promise<void> {
  await query('UPDATE account SET balance = balance + $2, reserved = reserved - $2 WHERE owner = $1', [
    customer,
    amount,
  ]);
}

export const accountService = ({ database }: ServiceTools) => ({
  async try({ request }: Message) {
    return (await reserve(database, request)) ? { state: 'tried' } : { state: 'refused', reason: 'not enough money' };
  },

  async confirm({ request }: Message) {
    await database.transaction((session) => pay(session, request));
    return { state: 'confirmed' };
  },

  async cancel({ request }: Message) {
    await unreserve(database, request);
    return { state: 'cancelled' };
  },
});
