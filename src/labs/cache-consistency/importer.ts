import type { ServiceTools } from 'distributed-lab';

const change = `
  WITH changed AS (UPDATE product SET price = $2, version = version + $3::int WHERE id = $1 RETURNING id)
  INSERT INTO outbox (product) SELECT id FROM changed, generate_series(1, $3::int)`;

/** Changes prices without access to Redis, and leaves the invalidation to the relay. */
export const importer = ({ database }: ServiceTools) => ({
  /** `times` is the number of changes, of which `price` is the last. */
  async update({ product, price, times = 1 }: { product: string; price: number; times?: number }): Promise<void> {
    await database.transaction(({ query }) => query(change, [product, price, times]));
  },
});
