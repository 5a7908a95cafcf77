import type { DatabasesTools, Session } from 'distributed-lab';

type Name = 'orders' | 'accounts';
type Outcome = 'commit' | 'abort';
type Statement = readonly [sql: string, values: readonly unknown[]];

interface Order {
  readonly id: string;
  readonly customer: string;
  readonly amount: number;
}

/** Returns the statements that an order runs in each database. */
const branches = ({ id, customer, amount }: Order): Record<Name, Statement[]> => ({
  orders: [['INSERT INTO orders VALUES (?, ?, ?)', [id, customer, amount]]],
  accounts: [
    ['UPDATE account SET balance = balance - ? WHERE owner = ?', [amount, customer]],
    [`UPDATE account SET balance = balance + ? WHERE owner = 'shop'`, [amount]],
    ['INSERT INTO payments VALUES (?, ?, ?)', [id, customer, amount]],
  ],
});

/** The error code for an unknown branch ("Unknown XID"). */
const notFound = 'ER_XAER_NOTA';

/** Uses Postgres-style recovery, which assumes that a branch reported as unknown has already been resolved. */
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
