import type { ServiceTools } from 'distributed-lab';

/** Locks a product's row without changing it, so that purchases queue inside their statements. */
export const stocktaker = ({ database }: ServiceTools) => ({
  async count({ product }: { product: string }): Promise<void> {
    await database.transaction(({ query }) => query('SELECT stock FROM product WHERE id = $1 FOR UPDATE', [product]));
  },
});
