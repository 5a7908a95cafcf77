import type { DatabasesTools } from 'distributed-lab';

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

/** The SQLSTATE that Postgres returns when a prepared transaction does not exist. */
const notFound = '42704';

/** Logs each commit decision before sending it. Recovery rolls back undecided orders without logging the abort. */
export const coordinator = ({ databases }: DatabasesTools<Name>) => {
  const names = ['orders', 'inventory', 'accounts'] as const;

  async function prepare(id: string, name: Name, statements: Statement[]): Promise<void> {
    await databases[name].session(async ({ query }) => {
      await query('BEGIN');
      for (const [sql, values] of statements) await query(sql, values);
      await query(`PREPARE TRANSACTION '${id}:${name}'`);
    });
  }

  async function end(verb: 'COMMIT' | 'ROLLBACK', id: string, name: Name): Promise<void> {
    try {
      await databases[name].query(`${verb} PREPARED '${id}:${name}'`);
    } catch (error) {
      // If the transaction no longer exists, it has already been resolved.
      if ((error as { code?: string }).code !== notFound) throw error;
    }
  }

  return {
    async order(order: Order) {
      const { id } = order;
      try {
        for (const [name, statements] of branches(order)) await prepare(id, name, statements);
      } catch {
        for (const name of names) await end('ROLLBACK', id, name);
        return { outcome: 'aborted' };
      }
      await databases.orders.query(`INSERT INTO decisions (id, outcome) VALUES ($1, 'commit')`, [id]);
      for (const name of names) await end('COMMIT', id, name);
      return { outcome: 'committed' };
    },

    async recover() {
      for (const name of names) {
        const { rows } = await databases[name].query<{ gid: string }>(
          'SELECT gid FROM pg_prepared_xacts WHERE database = current_database()',
        );
        for (const { gid } of rows) {
          const [id = ''] = gid.split(':');
          const { rowCount } = await databases.orders.query('SELECT FROM decisions WHERE id = $1', [id]);
          await end(rowCount > 0 ? 'COMMIT' : 'ROLLBACK', id, name);
        }
      }
    },
  };
};
