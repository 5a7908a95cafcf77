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

type Outcome = 'commit' | 'abort';

/** The SQLSTATEs for a prepared transaction that does not exist, and for one that another session is resolving. */
const [undefinedObject, busy] = ['42704', '55000'];

export const coordinator = ({ databases, pause }: DatabasesTools<Name>) => {
  const names = ['orders', 'inventory', 'accounts'] as const;

  async function prepare(id: string, name: Name, statements: Statement[]): Promise<void> {
    await databases[name].session(async ({ query }) => {
      await query('BEGIN');
      for (const [sql, values] of statements) await query(sql, values);
      await query(`PREPARE TRANSACTION '${id}:${name}'`);
    });
  }

  /** Logs a decision unless one already exists, and returns whichever was logged first. */
  async function decide(id: string, outcome: Outcome): Promise<Outcome> {
    await databases.orders.query('INSERT INTO decisions (id, outcome) VALUES ($1, $2) ON CONFLICT DO NOTHING', [
      id,
      outcome,
    ]);
    const { rows } = await databases.orders.query<{ outcome: Outcome }>('SELECT outcome FROM decisions WHERE id = $1', [
      id,
    ]);
    return rows[0]?.outcome ?? outcome;
  }

  async function resolveBranch(id: string, name: Name, outcome: Outcome): Promise<void> {
    const verb = outcome === 'commit' ? 'COMMIT' : 'ROLLBACK';
    try {
      await databases[name].query(`${verb} PREPARED '${id}:${name}'`);
    } catch (error) {
      const { code } = error as { code?: string };
      if (code === busy) return pause(10).then(() => resolveBranch(id, name, outcome));
      // If the transaction no longer exists, the logged decision has already been applied.
      if (code !== undefinedObject) throw error;
    }
  }

  return {
    async order(order: Order) {
      const { id } = order;
      let proposed: Outcome = 'commit';
      try {
        for (const [name, statements] of branches(order)) await prepare(id, name, statements);
      } catch {
        proposed = 'abort';
      }
      const outcome = await decide(id, proposed);
      for (const name of names) await resolveBranch(id, name, outcome);
      return { outcome: outcome === 'commit' ? 'committed' : 'aborted' };
    },

    async recover() {
      for (const name of names) {
        const { rows } = await databases[name].query<{ gid: string }>(
          'SELECT gid FROM pg_prepared_xacts WHERE database = current_database()',
        );
        for (const { gid } of rows) {
          const [id = ''] = gid.split(':');
          // Log an abort unless a decision exists. The logged decision is final.
          await resolveBranch(id, name, await decide(id, 'abort'));
        }
      }
    },
  };
};
