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

/** Records each branch's state in a row, in the same transaction as the balance change. */
export const accountService = ({ database }: ServiceTools) => ({
  async try({ branch, request }: Message) {
    try {
      return await database.transaction(async (session) => {
        const { rowCount } = await session.query(
          `INSERT INTO tcc_fence (branch, state, request) VALUES ($1, 'tried', $2) ON CONFLICT (branch) DO NOTHING`,
          [branch, JSON.stringify(request)],
        );
        if (rowCount === 1 && !(await reserve(session, request))) throw new Error('not enough money');
        return { state: 'tried' };
      });
    } catch (error) {
      return { state: 'refused', reason: String(error) };
    }
  },

  async confirm({ branch, request }: Message) {
    await database.transaction(async (session) => {
      if (await end(session, branch, 'confirmed')) await pay(session, request);
    });
    return { state: 'confirmed' };
  },

  async cancel({ branch, request }: Message) {
    await database.transaction(async (session) => {
      if (await end(session, branch, 'cancelled')) await unreserve(session, request);
    });
    return { state: 'cancelled' };
  },
});

/** Finishes a branch. Returns false if its Try never succeeded or the branch has already finished. */
async function end({ query }: Session, branch: string, state: 'confirmed' | 'cancelled'): Promise<boolean> {
  const { rowCount } = await query(`UPDATE tcc_fence SET state = $2 WHERE branch = $1 AND state = 'tried'`, [
    branch,
    state,
  ]);
  return rowCount === 1;
}
