import type { DatabasesTools, Session } from 'distributed-lab';

type Name = 'orders' | 'inventory' | 'accounts';
type Order = { id: string; customer: string; item: string; quantity: number; amount: number };

const BRANCHES = ['orders', 'inventory', 'accounts'] as const;
const UNDEFINED_OBJECT = '42704';
const LOG = 'INSERT INTO decisions (id, outcome) VALUES ($1, $2) ON CONFLICT DO NOTHING';
const COMMITTED = "SELECT 1 FROM decisions WHERE id = $1 AND outcome = 'commit'";
const PREPARED = `SELECT split_part(gid, ':', 1) AS id FROM pg_prepared_xacts
  WHERE database = current_database()`;

async function stage({ query }: Session, name: Name, order: Order): Promise<void> {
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
  const log = databases.orders;

  async function prepare(order: Order): Promise<string> {
    for (const name of BRANCHES) {
      await databases[name].session(async (session) => {
        await session.query('BEGIN');
        await stage(session, name, order);
        await session.query(`PREPARE TRANSACTION '${order.id}:${name}'`);
      });
    }
    return 'commit';
  }

  async function end(name: Name, id: string, commit: boolean): Promise<void> {
    const sql = `${commit ? 'COMMIT' : 'ROLLBACK'} PREPARED '${id}:${name}'`;
    await databases[name].query(sql).catch((error) => {
      if (error.code !== UNDEFINED_OBJECT) throw error;
    });
  }

  return {
    async order(order: Order) {
      await log.query(LOG, [order.id, await prepare(order).catch(() => 'abort')]);
      const commit = (await log.query(COMMITTED, [order.id])).rowCount === 1;
      for (const name of BRANCHES) await end(name, order.id, commit);
      return { outcome: commit ? 'committed' : 'aborted' };
    },

    async recover() {
      for (const name of BRANCHES) {
        const { rows } = await databases[name].query<{ id: string }>(PREPARED);
        for (const { id } of rows) {
          const committed = (await log.query(COMMITTED, [id])).rowCount === 1;
          if (!committed) await log.query(LOG, [id, 'abort']);
          await end(name, id, committed);
        }
      }
    },
  };
};
