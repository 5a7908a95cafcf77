import type { DatabasesTools, Session } from 'distributed-lab';

type Server = 'postgres' | 'mysql';
type Request = { database: Server; account: number; amount: number };
type Query = Session['query'];

const LEVEL = 'ISOLATION LEVEL SERIALIZABLE';
const codeOf = (error: unknown) => (error as { code?: string }).code ?? '';

async function summarize(query: Query) {
  const { rows } = await query<{ balance: number }>('SELECT balance FROM account ORDER BY id');
  const balances = rows.map((row) => row.balance);
  return { balances, total: balances.reduce((sum, balance) => sum + balance, 0) };
}

export const bank = ({ databases, pause }: DatabasesTools<Server>) => {
  async function execute(query: Query, server: Server, sql: string, values: number[]) {
    const statement = server === 'mysql' ? sql.replaceAll(/\$\d/g, '?') : sql;
    for (let attempt = 1; ; attempt++) {
      try {
        return await query(statement, values);
      } catch (error) {
        if (codeOf(error) !== 'ER_LOCK_DEADLOCK' || attempt === 3) throw error;
      }
      await pause(30 * attempt);
    }
  }

  function serializable(server: Server, work: (query: Query) => Promise<string>) {
    return databases[server].session(async ({ query }) => {
      if (server === 'mysql') await query(`SET TRANSACTION ${LEVEL}`);
      await query(server === 'mysql' ? 'BEGIN' : `BEGIN ${LEVEL}`);
      const status = await work(query);
      await query('COMMIT');
      return { status };
    });
  }

  return {
    report: ({ database }: Request) => summarize(databases[database].query),
    audit: ({ database }: Request) => summarize(databases[database].query),

    withdraw: ({ database, account, amount }: Request) =>
      serializable(database, async (query) => {
        if ((await summarize(query)).total < amount) return 'refused';
        const debit = 'UPDATE account SET balance = balance - $1 WHERE id = $2';
        await execute(query, database, debit, [amount, account]);
        return 'paid';
      }),

    open: ({ database, account, amount }: Request) =>
      serializable(database, async (query) => {
        await execute(query, database, 'INSERT INTO account VALUES ($1, $2)', [account, amount]);
        return 'opened';
      }).catch((error) => {
        if (['23505', 'ER_DUP_ENTRY'].includes(codeOf(error))) return { status: 'exists' };
        throw error;
      }),
  };
};
