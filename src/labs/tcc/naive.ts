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

/** Executes every request that arrives, including duplicates. */
export const accountService = ({ database }: ServiceTools) => ({
  async try({ request }: Message) {
    return (await reserve(database, request)) ? { state: 'tried' } : { state: 'refused', reason: 'not enough money' };
  },

  async confirm({ request }: Message) {
    await database.transaction((session) => pay(session, request));
    return { state: 'confirmed' };
  },

  async cancel({ request }: Message) {
    await unreserve(database, request);
    return { state: 'cancelled' };
  },
});
