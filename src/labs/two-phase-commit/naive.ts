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

/** Runs two-phase commit without a log. The decision is lost if the coordinator crashes. */
export const coordinator = ({ databases }: DatabasesTools<Name>) => {
  /** For each decided order, the databases that have not committed yet. */
  const uncommitted = new Map<string, Name[]>();

  async function prepare(id: string, name: Name, statements: Statement[]): Promise<void> {
    await databases[name].session(async ({ query }) => {
      await query('BEGIN');
      for (const [sql, values] of statements) await query(sql, values);
      await query(`PREPARE TRANSACTION '${id}:${name}'`);
    });
  }

  async function commit(id: string): Promise<void> {
    const names = uncommitted.get(id) ?? [];
    for (const name of [...names]) {
      await databases[name].query(`COMMIT PREPARED '${id}:${name}'`);
      names.shift();
    }
    uncommitted.delete(id);
  }

  return {
    async order(order: Order) {
      const prepared: Name[] = [];
      try {
        for (const [name, statements] of branches(order)) {
          await prepare(order.id, name, statements);
          prepared.push(name);
        }
      } catch {
        for (const name of prepared) await databases[name].query(`ROLLBACK PREPARED '${order.id}:${name}'`);
        return { outcome: 'aborted' };
      }
      uncommitted.set(order.id, prepared);
      await commit(order.id);
      return { outcome: 'committed' };
    },

    async recover() {
      for (const id of [...uncommitted.keys()]) await commit(id);
    },
  };
};
