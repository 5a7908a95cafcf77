import type { ServiceTools, Session } from 'distributed-lab';

// Write the account service of a TCC transaction: whatever comes, and however often, it has its effect once.
//
//   try      sets an order's money aside. Returns { state: 'tried' }, or { state: 'refused', reason }.
//   confirm  pays with it, and writes a payment. { state: 'confirmed' }
//   cancel   gives it back. { state: 'cancelled' }
//
// All three are asked for with { branch, request }: the branch's name, and the order. Any of them may come twice, late, or
// without the one before it. An error says that it may be asked for again; after 'refused' a cancel comes all the same.
//
// Yours are
//   account   (owner text PRIMARY KEY, balance bigint CHECK (balance >= 0), reserved bigint)
//   payment   (id bigint GENERATED ALWAYS AS IDENTITY, order_id text, customer text, amount bigint)
//   tcc_fence (branch text PRIMARY KEY, state text CHECK (state IN ('tried', 'confirmed', 'cancelled')), request jsonb)
// The last is empty at first.
//zh-cn 写 TCC 事务里的账户服务：不管请求怎么来、来几次，效果都只有一次。
//zh-cn
//zh-cn   try      预留一笔订单的钱。返回 { state: 'tried' }，或者 { state: 'refused', reason }。
//zh-cn   confirm  用预留的钱付款，并写一行 payment。返回 { state: 'confirmed' }
//zh-cn   cancel   退回预留。返回 { state: 'cancelled' }
//zh-cn
//zh-cn 三个操作的参数都是 { branch, request }：分支的名字和订单。每一个都可能来两次、迟到，或者前一个还没来它先来。
//zh-cn 抛异常表示可以重试；即使回答了 'refused'，cancel 照样会来。
//zh-cn
//zh-cn 你的表有：
//zh-cn   account   (owner text PRIMARY KEY, balance bigint CHECK (balance >= 0), reserved bigint)
//zh-cn   payment   (id bigint GENERATED ALWAYS AS IDENTITY, order_id text, customer text, amount bigint)
//zh-cn   tcc_fence (branch text PRIMARY KEY, state text CHECK (state IN ('tried', 'confirmed', 'cancelled')), request jsonb)
//zh-cn 最后一张一开始是空的。

// `database.transaction(async (session) => …)` commits what `session.query(statement, values)` did, or rolls it back when
// it throws; `database.query` is a transaction of its own. Both queries resolve with { rows, rowCount }.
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

/** Sets the money aside. Resolves with false when there is not enough. */
/**zh-cn 预留钱。不够就返回 false。 */
async function reserve({ query }: Session, { customer, amount }: Order): Promise<boolean> {
  const { rowCount } = await query(
    'UPDATE account SET balance = balance - $2, reserved = reserved + $2 WHERE owner = $1 AND balance >= $2',
    [customer, amount],
  );
  return rowCount === 1;
}

/** Pays with what is set aside. */
/**zh-cn 用预留的钱付款。 */
async function pay({ query }: Session, { id, customer, amount }: Order): Promise<void> {
  await query('UPDATE account SET reserved = reserved - $2 WHERE owner = $1', [customer, amount]);
  await query(`UPDATE account SET balance = balance + $1 WHERE owner = 'shop'`, [amount]);
  await query('INSERT INTO payment (order_id, customer, amount) VALUES ($1, $2, $3)', [id, customer, amount]);
}

/** Gives back what is set aside. */
/**zh-cn 退回预留的钱。 */
async function giveBack({ query }: Session, { customer, amount }: Order): Promise<void> {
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
    await giveBack(database, request);
    return { state: 'cancelled' };
  },
});
