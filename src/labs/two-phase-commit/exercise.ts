import type { DatabasesTools } from 'distributed-lab';

// This coordinator runs two-phase commit across three databases, but keeps its decision only in
// memory. Make the decision survive a coordinator crash.
//
//   order    Commits an order in all databases or in none. Returns { outcome: 'committed' } or
//            { outcome: 'aborted' }.
//   recover  Resolves every prepared transaction, with the same outcome in all databases. It may fail
//            if Postgres reports one as busy, and is then called again.
//
// The `orders` database has an initially empty table for the decision log:
//   decisions (id text PRIMARY KEY, outcome text CHECK (outcome IN ('commit', 'abort')),
//              decided timestamptz DEFAULT …)
//zh-cn 这个协调者跨三个库执行两阶段提交，但只把决定记在内存里。请让决定在协调者宕机后也不丢失。
//zh-cn
//zh-cn   order    在所有库中提交订单，或者都不提交。返回 { outcome: 'committed' } 或 { outcome: 'aborted' }。
//zh-cn   recover  了结所有已准备的事务，各库的结果必须一致。Postgres 报告某个事务正忙时可以报错，之后它会被再次调用。
//zh-cn
//zh-cn `orders` 库中有一张初始为空的表，用于记录决定：
//zh-cn   decisions (id text PRIMARY KEY, outcome text CHECK (outcome IN ('commit', 'abort')),
//zh-cn              decided timestamptz DEFAULT …)
//rules two-phase general

// `databases.orders.query(sql, values)` resolves to { rows, rowCount }. If a query fails, the
// error's `code` is the SQLSTATE.
//zh-cn `databases.orders.query(sql, 参数)` 返回 { rows, rowCount }。错误的 `code` 是 SQLSTATE。

type Name = 'orders' | 'inventory' | 'accounts';
type Statement = readonly [sql: string, values: readonly unknown[]];

interface Order {
  readonly id: string;
  readonly customer: string;
  readonly item: string;
  readonly quantity: number;
  readonly amount: number;
}

/** Returns the statements that an order runs in each database. */
/**zh-cn 一笔订单在各个库里要做的事。 */
const branches = ({ id, customer, item, quantity, amount }: Order): [Name, Statement[]][] => [
  ['orders', [[`INSERT INTO orders VALUES ($1, $2, $3, $4, $5, 'placed')`, [id, customer, item, quantity, amount]]]],
  [
    'inventory',
    [
      ['UPDATE stock SET quantity = quantity - $2 WHERE item = $1', [item, quantity]],
      ['INSERT INTO shipments VALUES ($1, $2, $3)', [id, item, quantity]],
    ],
  ],
  [
    'accounts',
    [
      ['UPDATE account SET balance = balance - $2 WHERE owner = $1', [customer, amount]],
      [`UPDATE account SET balance = balance + $1 WHERE owner = 'shop'`, [amount]],
      ['INSERT INTO payments VALUES ($1, $2, $3)', [id, customer, amount]],
    ],
  ],
];

export const coordinator = ({ databases }: DatabasesTools<Name>) => {
  /** For each decided order, the databases that have not committed yet. */
  /**zh-cn 已经拍板的订单，以及还没通知到的库。 */
  const uncommitted = new Map<string, Name[]>();

  async function prepare(id: string, name: Name, statements: Statement[]): Promise<void> {
    await databases[name].session(async ({ query }) => {
      await query('BEGIN');
      for (const [sql, values] of statements) await query(sql, values);
      await query(`PREPARE TRANSACTION '${id}:${name}'`);
    });
  }

  async function commit(id: string): Promise<void> {
    const names = uncommitted.get(id) ?? [];
    for (const name of [...names]) {
      await databases[name].query(`COMMIT PREPARED '${id}:${name}'`);
      names.shift();
    }
    uncommitted.delete(id);
  }

  return {
    async order(order: Order) {
      const prepared: Name[] = [];
      try {
        for (const [name, statements] of branches(order)) {
          await prepare(order.id, name, statements);
          prepared.push(name);
        }
      } catch {
        for (const name of prepared) await databases[name].query(`ROLLBACK PREPARED '${order.id}:${name}'`);
        return { outcome: 'aborted' };
      }
      uncommitted.set(order.id, prepared);
      await commit(order.id);
      return { outcome: 'committed' };
    },

    async recover() {
      for (const id of [...uncommitted.keys()]) await commit(id);
    },
  };
};
