import type { DatabasesTools, Session } from 'distributed-lab';

// Manage Ann's accounts on Postgres and on MySQL. The responses and the final balances must be the same
// as if the requests had run one at a time. Two instances run this code. Each request has a `database`,
// which is 'postgres' or 'mysql'. The two databases are independent.
//
//   report    Returns { balances, total }: the committed balances in order of ID, and their sum.
//   audit     Returns the same as `report`. It may lock the rows.
//   withdraw  Receives { account, amount }. Returns { status: 'refused' } if the total of all accounts is
//             less than the amount. Otherwise, subtracts it from the account, which may go below zero,
//             and returns { status: 'paid' }.
//   open      Receives { account, amount }. Returns { status: 'exists' } if the ID is taken. Otherwise,
//             creates the account with that balance and returns { status: 'opened' }.
//
// Every amount is positive, and every withdrawal is from an account that exists.
//
// Two requests that open different accounts must not make each other fail. After any other conflict,
// retry or fail with an error. A request that fails may take effect at most once.
//
// Use isolation levels, row locks or conditional writes. The lab cannot see waits for MySQL's table locks
// and named locks. Each database has one table:
//
//   account (id int PRIMARY KEY, balance int)
//zh-cn 在 Postgres 和 MySQL 上管理 Ann 的账户。响应和最终余额必须与逐个执行这些请求的结果相同。
//zh-cn 两个实例运行这份代码。每个请求都带有 `database`，取值为 'postgres' 或 'mysql'。两个数据库互不相关。
//zh-cn
//zh-cn   report    返回 { balances, total }：按 ID 排序的已提交余额，以及它们的总和。
//zh-cn   audit     返回值与 `report` 相同，可以给行加锁。
//zh-cn   withdraw  参数是 { account, amount }。所有账户的总额小于 amount 时返回 { status: 'refused' }。
//zh-cn             否则从该账户扣款（单个账户可以为负），并返回 { status: 'paid' }。
//zh-cn   open      参数是 { account, amount }。ID 已被占用时返回 { status: 'exists' }。
//zh-cn             否则以 amount 为余额创建账户，并返回 { status: 'opened' }。
//zh-cn
//zh-cn amount 总是正数，取款的账户总是已经存在。
//zh-cn
//zh-cn 开设不同账户的两个请求不能导致对方失败。发生其他冲突时，可以重试，也可以报错。失败的请求最多生效一次。
//zh-cn
//zh-cn 请使用隔离级别、行锁或条件写入。实验观察不到 MySQL 表锁和命名锁的等待。每个数据库都只有一张表：
//zh-cn
//zh-cn   account (id int PRIMARY KEY, balance int)
//rules general

// An error's SQLSTATE is in `code` on Postgres, and in `sqlState` on MySQL.
//zh-cn 错误的 SQLSTATE 在 Postgres 上是 `code`，在 MySQL 上是 `sqlState`。

type Level = 'READ UNCOMMITTED' | 'READ COMMITTED' | 'REPEATABLE READ' | 'SERIALIZABLE';
type Server = 'postgres' | 'mysql';
type Query = Session['query'];
type Row = { id: number; balance: number };
type Report = { balances: number[]; total: number };
type Request = { database: Server; account: number; amount: number };

export const bank = (tools: DatabasesTools<Server>) => ({
  async report({ database }: Request): Promise<Report> {
    return transaction(tools, database, 'READ UNCOMMITTED', async (query) => {
      const { rows } = await query<Row>('SELECT * FROM account ORDER BY id');
      const sum = await query<{ total: string }>('SELECT SUM(balance) AS total FROM account');
      return { balances: rows.map((row) => row.balance), total: Number(sum.rows[0]?.total) };
    });
  },

  async audit({ database }: Request): Promise<Report> {
    return transaction(tools, database, 'READ UNCOMMITTED', async (query) => {
      const sum = await query<{ total: string }>('SELECT SUM(balance) AS total FROM account');
      const { rows } = await query<Row>('SELECT * FROM account ORDER BY id FOR UPDATE');
      return { balances: rows.map((row) => row.balance), total: Number(sum.rows[0]?.total) };
    });
  },

  async withdraw({ database, account, amount }: Request): Promise<{ status: string }> {
    return transaction(tools, database, 'READ UNCOMMITTED', async (query) => {
      const { rows } = await query<Row>('SELECT * FROM account ORDER BY id');
      if (rows.reduce((total, row) => total + row.balance, 0) < amount) return { status: 'refused' };
      const balance = rows.find((row) => row.id === account)?.balance ?? 0;
      await query(sql(database, 'UPDATE account SET balance = ? WHERE id = ?'), [balance - amount, account]);
      return { status: 'paid' };
    });
  },

  async open({ database, account, amount }: Request): Promise<{ status: string }> {
    return transaction(tools, database, 'READ UNCOMMITTED', async (query) => {
      const { rows } = await query(sql(database, 'SELECT * FROM account WHERE id = ? FOR UPDATE'), [account]);
      if (rows.length > 0) return { status: 'exists' };
      await query(sql(database, 'INSERT INTO account VALUES (?, ?)'), [account, amount]);
      return { status: 'opened' };
    });
  },
});

function transaction<T>(
  tools: DatabasesTools<Server>,
  server: Server,
  level: Level,
  work: (query: Query) => Promise<T>,
): Promise<T> {
  return tools.databases[server].session(async ({ query }) => {
    if (server === 'mysql') await query(`SET TRANSACTION ISOLATION LEVEL ${level}`);
    await query(server === 'mysql' ? 'BEGIN' : `BEGIN ISOLATION LEVEL ${level}`);
    try {
      const result = await work(query);
      await query('COMMIT');
      return result;
    } catch (error) {
      await query('ROLLBACK').catch(() => {});
      throw error;
    }
  });
}

// Writes the placeholders in the driver's form: $1, $2 and so on for Postgres, and ? for MySQL.
//zh-cn 把占位符写成驱动要求的形式：Postgres 用 $1、$2 等，MySQL 用 ?。
function sql(server: Server, statement: string): string {
  let count = 0;
  return server === 'postgres' ? statement.replaceAll('?', () => `$${++count}`) : statement;
}
