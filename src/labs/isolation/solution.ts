import type { DatabasesTools, Session } from 'distributed-lab';

type Level = 'READ UNCOMMITTED' | 'READ COMMITTED' | 'REPEATABLE READ' | 'SERIALIZABLE';
type Server = 'postgres' | 'mysql';
type Query = Session['query'];
type Row = { id: number; balance: number };
type Report = { balances: number[]; total: number };
type Request = { database: Server; account: number; amount: number };

export const bank = (tools: DatabasesTools<Server>) => ({
  async report({ database }: Request): Promise<Report> {
    // Both reads use one snapshot of committed data.
    return transaction(tools, database, 'REPEATABLE READ', async (query) => {
      const { rows } = await query<Row>('SELECT * FROM account ORDER BY id');
      const sum = await query<{ total: string }>('SELECT SUM(balance) AS total FROM account');
      return { balances: rows.map((row) => row.balance), total: Number(sum.rows[0]?.total) };
    });
  },

  async audit({ database }: Request): Promise<Report> {
    // On MySQL, a locking read bypasses the snapshot, so the first read must lock too.
    return transaction(tools, database, 'SERIALIZABLE', async (query) => {
      const sum = await query<{ total: string }>('SELECT SUM(balance) AS total FROM account');
      const { rows } = await query<Row>('SELECT * FROM account ORDER BY id FOR UPDATE');
      return { balances: rows.map((row) => row.balance), total: Number(sum.rows[0]?.total) };
    });
  },

  async withdraw({ database, account, amount }: Request): Promise<{ status: string }> {
    // The write depends on every row that was read.
    return transaction(tools, database, 'SERIALIZABLE', async (query) => {
      const { rows } = await query<Row>('SELECT * FROM account ORDER BY id');
      if (rows.reduce((total, row) => total + row.balance, 0) < amount) return { status: 'refused' };
      const balance = rows.find((row) => row.id === account)?.balance ?? 0;
      await query(sql(database, 'UPDATE account SET balance = ? WHERE id = ?'), [balance - amount, account]);
      return { status: 'paid' };
    });
  },

  async open({ database, account, amount }: Request): Promise<{ status: string }> {
    // The primary key rejects a taken ID. Checking first would make unrelated requests conflict.
    try {
      const insert = sql(database, 'INSERT INTO account VALUES (?, ?)');
      // Postgres detects a conflict with this insert only at this level.
      await transaction(tools, database, 'SERIALIZABLE', (query) => query(insert, [account, amount]));
      return { status: 'opened' };
    } catch (error) {
      if (isDuplicateKey(error)) return { status: 'exists' };
      throw error;
    }
  },
});

async function transaction<T>(
  tools: DatabasesTools<Server>,
  server: Server,
  level: Level,
  work: (query: Query) => Promise<T>,
): Promise<T> {
  for (let attempt = 1; ; attempt++) {
    try {
      return await runOnce(tools, server, level, work);
    } catch (error) {
      // After any other error, the transaction may have committed.
      if (!isConflict(error) || attempt === 5) throw error;
    }
    await tools.pause(20 * attempt);
  }
}

function isConflict(error: unknown): boolean {
  const { sqlState, code } = error as { sqlState?: string; code?: string };
  return ['40001', '40P01'].includes(sqlState ?? code ?? '');
}

function isDuplicateKey(error: unknown): boolean {
  return ['23505', 'ER_DUP_ENTRY'].includes((error as { code?: string }).code ?? '');
}

function runOnce<T>(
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
