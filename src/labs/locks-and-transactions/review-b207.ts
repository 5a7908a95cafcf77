import type { ServiceTools } from 'distributed-lab';

type Purchase = { order: string; customer: string; product: string; quantity: number };

const SELL = `
WITH available AS (
  SELECT id FROM product WHERE id = $3 AND stock >= $4
), taken AS (
  UPDATE product SET stock = stock - $4, version = version + 1
  WHERE id IN (SELECT id FROM available)
  RETURNING id
)
INSERT INTO orders (id, customer, product, quantity)
SELECT $1, $2, id, $4 FROM taken`;

export const shop = ({ database }: ServiceTools) => ({
  async buy({ order, customer, product, quantity }: Purchase) {
    const { rowCount } = await database.query(SELL, [order, customer, product, quantity]);
    return { status: rowCount === 1 ? 'sold' : 'sold-out' };
  },
});
