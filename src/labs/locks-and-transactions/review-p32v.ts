import type { ServiceTools, Session } from 'distributed-lab';

type Purchase = { order: string; customer: string; product: string; quantity: number };

const MAX_ATTEMPTS = 3;
const LOCK_PRODUCT = 'SELECT stock FROM product WHERE id = $1 FOR UPDATE';
const ADD_ORDER = 'INSERT INTO orders VALUES ($1, $2, $3, $4) ON CONFLICT (id) DO NOTHING';
const TAKE_STOCK = 'UPDATE product SET stock = stock - $2 WHERE id = $1';
const CHECK_VIOLATION = '23514';

async function place({ query }: Session, { order, customer, product, quantity }: Purchase) {
  const { rows } = await query<{ stock: number }>(LOCK_PRODUCT, [product]);
  if ((rows[0]?.stock ?? 0) < quantity) return { status: 'sold-out' };
  const added = await query(ADD_ORDER, [order, customer, product, quantity]);
  if (added.rowCount === 1) await query(TAKE_STOCK, [product, quantity]);
  return { status: 'sold' };
}

export const shop = ({ database, pause }: ServiceTools) => ({
  async buy(purchase: Purchase) {
    for (let attempt = 1; ; attempt++) {
      try {
        return await database.transaction((session) => place(session, purchase));
      } catch (error) {
        const { code } = error as { code?: string };
        if (code === CHECK_VIOLATION || attempt === MAX_ATTEMPTS) throw error;
      }
      await pause(20 * attempt);
    }
  },
});
