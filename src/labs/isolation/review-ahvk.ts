import type { DatabasesTools, Session } from 'distributed-lab';

type Server = 'postgres' | 'mysql';
type Request = { database: Server; account: number; amount: number };
type Query = Session['query'];

const LEVEL = 'ISOLATION LEVEL READ COMMITTED';
const DUPLICATE_KEY = ['23505', 'ER_DUP_ENTRY'];

function dialect(server: Server, sql: string): string {
  return server === 'mysql' ? sql.replaceAll(/\$\d/g, '?') : sql;
}

async function overview(query: Query) {
  const { rows } = await query<{ balance: number }>('SELECT balance FROM account ORDER BY id');
  const balances = rows.map((row) => row.balance);
  return { balances, total: balances.reduce((sum, balance) => sum + balance, 0) };
}

export const bank = ({ databases }: DatabasesTools<Server>) => {
  function inTransaction<T>(server: Server, work: (query: Query) => Promise<T>): Promise<T> {
    return databases[server].session(async ({ query }) => {
      if (server === 'mysql') await query(`SET TRANSACTION ${LEVEL}`);
      await query(server === 'mysql' ? 'BEGIN' : `BEGIN ${LEVEL}`);
      const result = await work(query);
      await query('COMMIT');
      return result;
    });
  }

  return {
    report: ({ database }: Request) => inTransaction(database, overview),
    audit: ({ database }: Request) => inTransaction(database, overview),

    withdraw: ({ database, account, amount }: Request) =>
      inTransaction(database, async (query) => {
        await query('SELECT id FROM account ORDER BY id FOR UPDATE');
        const { total } = await overview(query);
        if (total < amount) return { status: 'refused' };
        const debit = 'UPDATE account SET balance = balance - $1 WHERE id = $2';
        await query(dialect(database, debit), [amount, account]);
        return { status: 'paid' };
      }),

    async open({ database, account, amount }: Request) {
      const insert = dialect(database, 'INSERT INTO account VALUES ($1, $2)');
      try {
        await inTransaction(database, (query) => query(insert, [account, amount]));
        return { status: 'opened' };
      } catch (error) {
        const { code = '' } = error as { code?: string };
        if (DUPLICATE_KEY.includes(code)) return { status: 'exists' };
        throw error;
      }
    },
  };
};
