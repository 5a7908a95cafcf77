/** The shop's other services. Each service reads its own tables and fetches all other data through API calls. */
import type { ServiceTools } from 'distributed-lab';

export interface Ids {
  readonly ids: readonly number[];
}

interface Price {
  readonly id: number;
  readonly amount: number;
}

/** The records for the requested IDs, in any order. IDs with no record are omitted. */
type Found<T> = Promise<T[]>;

/** Fetches prices from the price service, keyed by product ID. */
async function pricesOf({ call }: ServiceTools, ids: readonly number[]): Promise<Map<number, number>> {
  const prices = await call<Price[]>('price', 'prices', { ids });
  return new Map(prices.map(({ id, amount }) => [id, amount]));
}

export const users = ({ database }: ServiceTools) => ({
  async customers({ ids }: Ids): Found<{ id: number; name: string; city: string }> {
    const statement = 'SELECT id, name, city FROM customer WHERE id = ANY ($1) ORDER BY name DESC';
    return (await database.query<{ id: number; name: string; city: string }>(statement, [ids])).rows;
  },

  async moves({ id, city }: { id: number; city: string }) {
    await database.query('UPDATE customer SET city = $2 WHERE id = $1', [id, city]);
  },
});

export const goods = (tools: ServiceTools) => {
  const products = async ({ ids }: Ids): Found<{ id: number; title: string }> => {
    const statement = 'SELECT id, title FROM product WHERE id = ANY ($1) ORDER BY title DESC';
    return (await tools.database.query<{ id: number; title: string }>(statement, [ids])).rows;
  };

  return {
    products,

    async page({ ids }: Ids) {
      const [found, prices] = await Promise.all([products({ ids }), pricesOf(tools, ids)]);
      return found.map(({ id, title }) => ({ title, amount: prices.get(id) }));
    },
  };
};

export const purchasing = (tools: ServiceTools) => ({
  async arriving({ ids }: Ids): Found<{ id: number; quantity: number }> {
    const statement = `SELECT product_id AS id, sum(quantity)::int AS quantity FROM purchase
      WHERE product_id = ANY ($1) GROUP BY 1 ORDER BY 1 DESC`;
    return (await tools.database.query<{ id: number; quantity: number }>(statement, [ids])).rows;
  },

  async margin({ ids }: Ids) {
    const statement = 'SELECT id, product_id, cost FROM purchase WHERE product_id = ANY ($1)';
    const { rows } = await tools.database.query<{ id: number; product_id: number; cost: number }>(statement, [ids]);
    const prices = await pricesOf(tools, ids);
    return rows.map(({ id, product_id, cost }) => ({ id, margin: (prices.get(product_id) ?? 0) - cost }));
  },
});

export const stock = (tools: ServiceTools) => {
  const inStock = async ({ ids }: Ids): Found<{ id: number; quantity: number }> => {
    const statement = 'SELECT product_id AS id, quantity FROM stock WHERE product_id = ANY ($1) ORDER BY 1 DESC';
    return (await tools.database.query<{ id: number; quantity: number }>(statement, [ids])).rows;
  };

  return {
    inStock,

    async worth({ ids }: Ids) {
      const levels = await inStock({ ids });
      const prices = await pricesOf(tools, ids);
      return [{ worth: levels.reduce((sum, { id, quantity }) => sum + quantity * (prices.get(id) ?? 0), 0) }];
    },

    async arrives({ id, quantity }: { id: number; quantity: number }) {
      await tools.database.query('UPDATE stock SET quantity = quantity + $2 WHERE product_id = $1', [id, quantity]);
    },
  };
};

export const price = ({ database }: ServiceTools) => ({
  async prices({ ids }: Ids): Found<Price> {
    const statement = 'SELECT product_id AS id, amount FROM price WHERE product_id = ANY ($1) ORDER BY amount DESC';
    return (await database.query<Price>(statement, [ids])).rows;
  },
});

/** Cart operations before the second split. The orders service owns `cart` and `price`, so it can join them. */
export const cartOfTheOrders = ({ database }: ServiceTools) => ({
  async total({ ids }: Ids) {
    const statement = `SELECT customer_id AS id, sum(quantity * amount)::int AS total
      FROM cart JOIN price USING (product_id) WHERE customer_id = ANY ($1) GROUP BY 1`;
    return (await database.query(statement, [ids])).rows;
  },
});

export const cart = (tools: ServiceTools) => ({
  async total({ ids }: Ids) {
    const statement = 'SELECT customer_id AS id, product_id, quantity FROM cart WHERE customer_id = ANY ($1)';
    const { rows } = await tools.database.query<{ id: number; product_id: number; quantity: number }>(statement, [ids]);
    const prices = await pricesOf(
      tools,
      rows.map(({ product_id }) => product_id),
    );
    const totalOf = (customer: number): number =>
      rows
        .filter(({ id }) => id === customer)
        .reduce((sum, { product_id, quantity }) => sum + quantity * (prices.get(product_id) ?? 0), 0);
    return ids.map((id) => ({ id, total: totalOf(id) }));
  },
});
