import type { DatabasesTools, Session } from 'distributed-lab';

type Level = 'READ UNCOMMITTED' | 'READ COMMITTED' | 'REPEATABLE READ' | 'SERIALIZABLE';
type Server = 'postgres' | 'mysql';
type Query = Session['query'];
type Row = { id: number; balance: number };
type Report = { balances: number[]; total: number };
type Request = { database: Server; account: number; amount: number };

// `level` is the isolation level that the selected client is named after.
export const bankAt = (level: Level) => (tools: DatabasesTools<Server>) => ({
  async report({ database }: Request): Promise<Report> {
    return transaction(tools, database, level, async (query) => {
      const { rows } = await query<Row>('SELECT * FROM account ORDER BY id');
      const sum = await query<{ total: string }>('SELECT SUM(balance) AS total FROM account');
      return { balances: rows.map((row) => row.balance), total: Number(sum.rows[0]?.total) };
    });
  },

  async audit({ database }: Request): Promise<Report> {
    return transaction(tools, database, level, async (query) => {
      const sum = await query<{ total: string }>('SELECT SUM(balance) AS total FROM account');
      const { rows } = await query<Row>('SELECT * FROM account ORDER BY id FOR UPDATE');
      return { balances: rows.map((row) => row.balance), total: Number(sum.rows[0]?.total) };
    });
  },

  async withdraw({ database, account, amount }: Request): Promise<{ status: string }> {
    return transaction(tools, database, level, async (query) => {
      const { rows } = await query<Row>('SELECT * FROM account ORDER BY id');
      if (rows.reduce((total, row) => total + row.balance, 0) < amount) return { status: 'refused' };
      const balance = rows.find((row) => row.id === account)?.balance ?? 0;
      await query(sql(database, 'UPDATE account SET balance = ? WHERE id = ?'), [balance - amount, account]);
      return { status: 'paid' };
    });
  },

  async open({ database, account, amount }: Request): Promise<{ status: string }> {
    return transaction(tools, database, level, async (query) => {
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
function sql(server: Server, statement: string): string {
  let count = 0;
  return server === 'postgres' ? statement.replaceAll('?', () => `$${++count}`) : statement;
}
