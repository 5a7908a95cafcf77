import type { ServiceTools, Session } from 'distributed-lab';

interface Order {
  readonly id: string;
  readonly customer: string;
  readonly amount: number;
}

interface Message {
  readonly branch: string;
  readonly request: Order;
}

/** Reserves the order's amount. Returns false if the balance is too low. */
async function reserve({ query }: Session, { customer, amount }: Order): Promise<boolean> {
  const { rowCount } = await query(
    'UPDATE account SET balance = balance - $2, reserved = reserved + $2 WHERE owner = $1 AND balance >= $2',
    [customer, amount],
  );
  return rowCount === 1;
}

/** Pays the shop with the reserved money. */
async function pay({ query }: Session, { id, customer, amount }: Order): Promise<void> {
  await query('UPDATE account SET reserved = reserved - $2 WHERE owner = $1', [customer, amount]);
  await query(`UPDATE account SET balance = balance + $1 WHERE owner = 'shop'`, [amount]);
  await query('INSERT INTO payment (order_id, customer, amount) VALUES ($1, $2, $3)', [id, customer, amount]);
}

/** Releases the reserved money back to the customer's balance. */
async function unreserve({ query }: Session, { customer, amount }: Order): Promise<void> {
  await query('UPDATE account SET balance = balance + $2, reserved = reserved - $2 WHERE owner = $1', [
    customer,
    amount,
  ]);
}

class Refused extends Error {}

type State = 'tried' | 'confirmed' | 'cancelled';

export const accountService = ({ database }: ServiceTools) => ({
  async try({ branch, request }: Message) {
    try {
      return await database.transaction(async (session) => {
        const { rowCount: inserted } = await session.query(
          `INSERT INTO tcc_fence (branch, state) VALUES ($1, 'tried') ON CONFLICT (branch) DO NOTHING`,
          [branch],
        );
        // This Try is a duplicate, or its Cancel arrived first.
        if (inserted === 0) return { state: await stateOf(session, branch) };
        if (!(await reserve(session, request))) throw new Refused(`${request.customer} has insufficient funds`);
        return { state: 'tried' };
      });
    } catch (error) {
      if (error instanceof Refused) return { state: 'refused', reason: error.message };
      throw error;
    }
  },

  async confirm({ branch, request }: Message) {
    return database.transaction(async (session) => {
      const { rowCount: updated } = await session.query(
        `UPDATE tcc_fence SET state = 'confirmed' WHERE branch = $1 AND state = 'tried'`,
        [branch],
      );
      if (updated === 1) await pay(session, request);
      return { state: await stateOf(session, branch) };
    });
  },

  async cancel({ branch, request }: Message) {
    return database.transaction(async (session) => {
      // The tombstone blocks a late Try. If a Try is in progress, this INSERT waits for it.
      const { rowCount: tombstoned } = await session.query(
        `INSERT INTO tcc_fence (branch, state) VALUES ($1, 'cancelled') ON CONFLICT (branch) DO NOTHING`,
        [branch],
      );
      if (tombstoned === 1) return { state: 'cancelled' };
      const { rowCount: updated } = await session.query(
        `UPDATE tcc_fence SET state = 'cancelled' WHERE branch = $1 AND state = 'tried'`,
        [branch],
      );
      if (updated === 1) await unreserve(session, request);
      return { state: await stateOf(session, branch) };
    });
  },
});

async function stateOf({ query }: Session, branch: string): Promise<State | 'absent'> {
  const { rows } = await query<{ state: State }>('SELECT state FROM tcc_fence WHERE branch = $1', [branch]);
  return rows[0]?.state ?? 'absent';
}
