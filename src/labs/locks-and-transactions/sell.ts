import type { Session } from 'distributed-lab';
import type { Purchase, Receipt } from './purchase.ts';

/** Reads the stock, checks it, writes the new value and stores the order. */
export async function sell({ query }: Session, { order, customer, product, quantity }: Purchase): Promise<Receipt> {
  const { rows } = await query<{ stock: number }>('SELECT stock FROM product WHERE id = $1', [product]);
  const stock = rows[0]?.stock ?? 0;
  if (stock < quantity) return { status: 'sold-out' };
  await query('UPDATE product SET stock = $2 WHERE id = $1', [product, stock - quantity]);
  await query('INSERT INTO orders VALUES ($1, $2, $3, $4)', [order, customer, product, quantity]);
  return { status: 'sold' };
}
