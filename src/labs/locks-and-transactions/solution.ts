import type { RedisTools, ServiceTools } from 'distributed-lab';

interface Purchase {
  readonly order: string;
  readonly customer: string;
  readonly product: string;
  readonly quantity: number;
}

interface Receipt {
  readonly status: 'sold' | 'sold-out';
}

/** Locks the row while reading it. Postgres releases the lock when the transaction ends. */
export const shop = ({ database }: ServiceTools & RedisTools) => ({
  async buy({ order, customer, product, quantity }: Purchase): Promise<Receipt> {
    return database.transaction(async ({ query }) => {
      const { rows } = await query<{ stock: number }>('SELECT stock FROM product WHERE id = $1 FOR UPDATE', [product]);
      const stock = rows[0]?.stock ?? 0;
      if (stock < quantity) return { status: 'sold-out' };
      await query('UPDATE product SET stock = $2 WHERE id = $1', [product, stock - quantity]);
      await query('INSERT INTO orders VALUES ($1, $2, $3, $4)', [order, customer, product, quantity]);
      return { status: 'sold' };
    });
  },
});
