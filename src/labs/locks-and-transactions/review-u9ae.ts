import type { ServiceTools, Session } from 'distributed-lab';

type Purchase = { order: string; customer: string; product: string; quantity: number };

const SERIALIZATION_FAILURE = '40001';
const STOCK = 'SELECT stock FROM product WHERE id = $1';

async function checkOut({ query }: Session, { order, customer, product, quantity }: Purchase) {
  await query('SET TRANSACTION ISOLATION LEVEL REPEATABLE READ');
  const { rows } = await query<{ stock: number }>(STOCK, [product]);
  const left = (rows[0]?.stock ?? 0) - quantity;
  if (left < 0) return { status: 'sold-out' };
  await query('UPDATE product SET stock = $2 WHERE id = $1', [product, left]);
  await query('INSERT INTO orders VALUES ($1, $2, $3, $4)', [order, customer, product, quantity]);
  return { status: 'sold' };
}

export const shop = ({ database }: ServiceTools) => ({
  async buy(purchase: Purchase) {
    for (;;) {
      try {
        return await database.transaction((session) => checkOut(session, purchase));
      } catch (error) {
        if ((error as { code?: string }).code !== SERIALIZATION_FAILURE) throw error;
      }
    }
  },
});
