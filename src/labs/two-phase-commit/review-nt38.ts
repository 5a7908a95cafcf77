import type { DatabasesTools, Session } from 'distributed-lab';

type Name = 'orders' | 'inventory' | 'accounts';
type Order = { id: string; customer: string; item: string; quantity: number; amount: number };

const PARTICIPANTS = ['orders', 'inventory', 'accounts'] as const;
const UNDEFINED_OBJECT = '42704';
const PROPOSE = `INSERT INTO decisions (id, outcome) VALUES ($1, $2)
  ON CONFLICT (id) DO UPDATE SET outcome = decisions.outcome RETURNING outcome`;
const PREPARED = `SELECT split_part(gid, ':', 1) AS id FROM pg_prepared_xacts
  WHERE database = current_database()`;

async function write({ query }: Session, name: Name, order: Order): Promise<void> {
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
  async function vote(order: Order): Promise<string> {
    for (const name of PARTICIPANTS) {
      await databases[name].session(async (session) => {
        await session.query('BEGIN');
        await write(session, name, order);
        await session.query(`PREPARE TRANSACTION '${order.id}:${name}'`);
      });
    }
    return 'commit';
  }

  async function propose(id: string, proposal: string): Promise<boolean> {
    return (await databases.orders.query(PROPOSE, [id, proposal])).rows[0]?.outcome === 'commit';
  }

  async function finish(name: Name, id: string, commit: boolean): Promise<void> {
    const sql = `${commit ? 'COMMIT' : 'ROLLBACK'} PREPARED '${id}:${name}'`;
    await databases[name].query(sql).catch((error) => {
      if (error.code !== UNDEFINED_OBJECT) throw error;
    });
  }

  return {
    async order(order: Order) {
      let commit = await propose(order.id, await vote(order).catch(() => 'abort'));
      try {
        for (const name of PARTICIPANTS) await finish(name, order.id, commit);
      } catch {
        commit = false;
        for (const name of PARTICIPANTS) await finish(name, order.id, commit);
      }
      return { outcome: commit ? 'committed' : 'aborted' };
    },

    async recover() {
      for (const name of PARTICIPANTS) {
        const { rows } = await databases[name].query<{ id: string }>(PREPARED);
        for (const { id } of rows) await finish(name, id, await propose(id, 'abort'));
      }
    },
  };
};
