import type { DatabasesTools, Session } from 'distributed-lab';

// This coordinator runs two-phase commit over XA, using the approach that works on Postgres. Its
// recovery fails when the original coordinator hangs. Fix the recovery. A database can restart.
//
//   order    Commits an order in both databases or in neither. Returns { outcome: 'committed' } or
//            { outcome: 'aborted' }.
//   recover  Resolves every prepared branch, with the same outcome in both databases.
//
// The `orders` database has an initially empty table for the decision log:
//   decisions (id varchar(64) PRIMARY KEY, outcome enum('commit', 'abort'))
//zh-cn 这个协调者用 XA 执行两阶段提交，写法照搬 Postgres。原来的协调者卡住时，它的恢复会失败。请修复恢复逻辑。
//zh-cn 数据库可能重启。
//zh-cn
//zh-cn   order    在两个库中提交订单，或者都不提交。返回 { outcome: 'committed' } 或 { outcome: 'aborted' }。
//zh-cn   recover  了结所有已准备的分支，两个库的结果必须一致。
//zh-cn
//zh-cn `orders` 库中有一张初始为空的表，用于记录决定：
//zh-cn   decisions (id varchar(64) PRIMARY KEY, outcome enum('commit', 'abort'))
//rules two-phase general

// `databases.orders.session(…)` gives its callback a dedicated connection until the callback
// finishes. `databases.orders.query(…)` uses any available connection. Queries resolve to
// { rows, rowCount }. An error's `code` is the mysql2 error name, such as 'ER_XAER_NOTA'.
// `pause(ms)` sleeps.
//zh-cn `databases.orders.session(…)` 把一个连接交给你的函数，直到函数返回；`databases.orders.query(…)` 随便用哪个连接。
//zh-cn 两者都返回 { rows, rowCount }。错误的 `code` 是 mysql2 的错误名，例如'ER_XAER_NOTA'。`pause(ms)` 等待。

type Name = 'orders' | 'accounts';
type Outcome = 'commit' | 'abort';
type Statement = readonly [sql: string, values: readonly unknown[]];

interface Order {
  readonly id: string;
  readonly customer: string;
  readonly amount: number;
}

/** Returns the statements that an order runs in each database. */
/**zh-cn 一笔订单在各个库里要做的事。 */
const branches = ({ id, customer, amount }: Order): Record<Name, Statement[]> => ({
  orders: [['INSERT INTO orders VALUES (?, ?, ?)', [id, customer, amount]]],
  accounts: [
    ['UPDATE account SET balance = balance - ? WHERE owner = ?', [amount, customer]],
    [`UPDATE account SET balance = balance + ? WHERE owner = 'shop'`, [amount]],
    ['INSERT INTO payments VALUES (?, ?, ?)', [id, customer, amount]],
  ],
});

/** The error code for an unknown branch ("Unknown XID"). */
/**zh-cn 没有这个分支时，数据库报的错。 */
const notFound = 'ER_XAER_NOTA';

export const coordinator = ({ databases }: DatabasesTools<Name>) => {
  const names = ['orders', 'accounts'] as const;

  async function prepare({ query }: Session, xid: string, statements: Statement[]): Promise<void> {
    await query(`XA START ${xid}`);
    try {
      for (const [sql, values] of statements) await query(sql, values);
    } finally {
      await query(`XA END ${xid}`);
    }
    await query(`XA PREPARE ${xid}`);
  }

  /** Logs a decision unless one already exists, and returns whichever was logged first. */
  /**zh-cn 谁先写下谁算数；后来的人，包括协调者自己，读到什么就照什么办。 */
  async function decide(id: string, outcome: Outcome): Promise<Outcome> {
    await databases.orders.query('INSERT IGNORE INTO decisions VALUES (?, ?)', [id, outcome]);
    const { rows } = await databases.orders.query<{ outcome: Outcome }>('SELECT outcome FROM decisions WHERE id = ?', [
      id,
    ]);
    return rows[0]?.outcome ?? outcome;
  }

  async function end({ query }: Session, xid: string, outcome: Outcome): Promise<void> {
    try {
      await query(`XA ${outcome === 'commit' ? 'COMMIT' : 'ROLLBACK'} ${xid}`);
    } catch (error) {
      if ((error as { code?: string }).code !== notFound) throw error;
    }
  }

  return {
    async order(order: Order) {
      const { id } = order;
      // Keep both connections open, so each branch is prepared and resolved on the same connection.
      //zh-cn 分支由哪个连接准备，就由哪个连接提交或回滚，所以两个连接都要保持到第二阶段结束。
      return databases.orders.session((orders) =>
        databases.accounts.session(async (accounts) => {
          const sessions = { orders, accounts };
          let wanted: Outcome = 'commit';
          try {
            for (const name of names) await prepare(sessions[name], `'${id}','${name}'`, branches(order)[name]);
          } catch {
            wanted = 'abort';
          }
          const outcome = await decide(id, wanted);
          // If a database is unreachable, recovery resolves its branch later.
          //zh-cn 现在通知不到的库，由恢复来通知。
          for (const name of names) await end(sessions[name], `'${id}','${name}'`, outcome).catch(() => {});
          return { outcome: outcome === 'commit' ? 'committed' : 'aborted' };
        }),
      );
    },

    async recover() {
      for (const name of names) {
        const { rows } = await databases[name].query<{ data: string; gtrid_length: number }>('XA RECOVER');
        for (const { data, gtrid_length: n } of rows) {
          const id = String(data.slice(0, n));
          await end(databases[name], `'${id}','${data.slice(n)}'`, await decide(id, 'abort'));
        }
      }
    },
  };
};
