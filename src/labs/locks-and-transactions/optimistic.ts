import type { ServiceTools, Session } from 'distributed-lab';
import type { Purchase, Receipt } from './purchase.ts';

const maxAttempts = 20;

/** Returns undefined if another transaction changed the product after it was read. */
async function trySell({ query }: Session, purchase: Purchase): Promise<Receipt | undefined> {
  const { order, customer, product, quantity } = purchase;
  const read = 'SELECT stock, version FROM product WHERE id = $1';
  const [row] = (await query<{ stock: number; version: number }>(read, [product])).rows;
  if (!row || row.stock < quantity) return { status: 'sold-out' };
  const write = 'UPDATE product SET stock = $2, version = version + 1 WHERE id = $1 AND version = $3';
  const { rowCount } = await query(write, [product, row.stock - quantity, row.version]);
  if (rowCount === 0) return undefined;
  await query('INSERT INTO orders VALUES ($1, $2, $3, $4)', [order, customer, product, quantity]);
  return { status: 'sold' };
}

/** Reads without a lock, and retries in a new transaction after a conflict. */
export const shop = ({ database }: ServiceTools) => ({
  async buy(purchase: Purchase): Promise<Receipt> {
    for (let attempt = 0; attempt < maxAttempts; attempt++) {
      const receipt = await database.transaction((session) => trySell(session, purchase));
      if (receipt) return receipt;
    }
    throw new Error('Too many concurrent purchases.');
  },
});
