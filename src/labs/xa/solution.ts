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

/** Takes a named lock for each branch, so recovery can find and kill the branch's connection. */
export const coordinator = ({ databases, pause }: DatabasesTools<Name>) => {
  const names = ['orders', 'accounts'] as const;

  async function prepare({ query }: Session, xid: string, statements: Statement[]): Promise<void> {
    // A named lock belongs to its connection and is released when the connection closes.
    await query('SELECT GET_LOCK(?, 0)', [xid]);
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

  async function prepared(name: Name): Promise<string[]> {
    const { rows } = await databases[name].query<{ data: string; gtrid_length: number }>('XA RECOVER');
    return rows.map(({ data, gtrid_length: n }) => `'${data.slice(0, n)}','${data.slice(n)}'`);
  }

  /** Resolves another process's branch. "Unknown XID" can mean that a connection still owns it and must be killed. */
  async function takeOver(name: Name, xid: string, outcome: Outcome): Promise<void> {
    const { query } = databases[name];
    await end({ query }, xid, outcome);
    while ((await prepared(name)).includes(xid)) {
      const { rows } = await query<{ owner: number | null }>('SELECT IS_USED_LOCK(?) AS owner', [xid]);
      // KILL fails if the connection has already closed.
      if (rows[0]?.owner) await query(`KILL ${rows[0].owner}`).catch(() => {});
      await pause(10);
      await end({ query }, xid, outcome);
    }
  }

  return {
    async order(order: Order) {
      const { id } = order;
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
          for (const name of names) {
            // If this fails, keep the named lock, so that recovery can find the connection and resolve the branch.
            await end(sessions[name], `'${id}','${name}'`, outcome)
              .then(() => sessions[name].query('DO RELEASE_ALL_LOCKS()'))
              .catch(() => {});
          }
          return { outcome: outcome === 'commit' ? 'committed' : 'aborted' };
        }),
      );
    },

    async recover() {
      for (const name of names) {
        for (const xid of await prepared(name)) {
          const [, id = ''] = xid.split(`'`);
          await takeOver(name, xid, await decide(id, 'abort'));
        }
      }
    },
  };
};
