import type { DatabasesTools, Session } from 'distributed-lab';

type Name = 'orders' | 'inventory' | 'accounts';
type Order = { id: string; customer: string; item: string; quantity: number; amount: number };

const REMOTE = ['inventory', 'accounts'] as const;
const UNDEFINED_OBJECT = '42704';
const ABORT = `INSERT INTO decisions (id, outcome) VALUES ($1, 'abort')
  ON CONFLICT (id) DO UPDATE SET outcome = decisions.outcome RETURNING outcome`;
const PREPARED = `SELECT split_part(gid, ':', 1) AS id FROM pg_prepared_xacts
  WHERE database = current_database()`;

async function apply({ query }: Session, name: Name, order: Order): Promise<void> {
  const { id, customer, item, quantity, amount } = order;
  if (name === 'orders') {
    const values = [id, customer, item, quantity, amount];
    await query("INSERT INTO orders VALUES ($1, $2, $3, $4, $5, 'placed')", values);
  } else if (name === 'inventory') {
    await query('UPDATE stock SET quantity = quantity - $2 WHERE item = $1', [item, quantity]);
    await query('INSERT INTO shipments VALUES ($1, $2, $3)', [id, item, quantity]);
  } else {
    await query('UPDATE account SET balance = balance - $2 WHERE owner = $1', [customer, amount]);
    await query("UPDATE account SET balance = balance + $1 WHERE owner = 'shop'", [amount]);
    await query('INSERT INTO payments VALUES ($1, $2, $3)', [id, customer, amount]);
  }
}

export const coordinator = ({ databases }: DatabasesTools<Name>) => {
  async function attempt(order: Order): Promise<void> {
    for (const name of REMOTE) {
      await databases[name].session(async (session) => {
        await session.query('BEGIN');
        await apply(session, name, order);
        await session.query(`PREPARE TRANSACTION '${order.id}:${name}'`);
      });
    }
    await databases.orders.transaction(async (session) => {
      await apply(session, 'orders', order);
      await session.query("INSERT INTO decisions (id, outcome) VALUES ($1, 'commit')", [order.id]);
    });
  }

  async function conclude(id: string): Promise<boolean> {
    const commit = (await databases.orders.query(ABORT, [id])).rows[0]?.outcome === 'commit';
    for (const name of REMOTE) {
      const sql = `${commit ? 'COMMIT' : 'ROLLBACK'} PREPARED '${id}:${name}'`;
      await databases[name].query(sql).catch((error) => {
        if (error.code !== UNDEFINED_OBJECT) throw error;
      });
    }
    return commit;
  }

  return {
    async order(order: Order) {
      await attempt(order).catch(() => {});
      return { outcome: (await conclude(order.id)) ? 'committed' : 'aborted' };
    },

    async recover() {
      for (const name of REMOTE) {
        const { rows } = await databases[name].query<{ id: string }>(PREPARED);
        for (const { id } of rows) await conclude(id);
      }
    },
  };
};
