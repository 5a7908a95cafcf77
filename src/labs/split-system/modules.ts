/** The monolith's operations, grouped by module. Their queries join tables across module boundaries. */
import type { ServiceTools } from 'distributed-lab';
import { report } from './naive.ts';
import type { Ids } from './owners.ts';

export const monolith = ({ database }: ServiceTools) => {
  const rowsOf = async (statement: string, ...values: readonly unknown[]): Promise<unknown[]> =>
    (await database.query(statement, values)).rows;

  return {
    // users
    customers: ({ ids }: Ids) => rowsOf('SELECT id, name, city FROM customer WHERE id = ANY ($1)', ids),

    // goods
    products: ({ ids }: Ids) => rowsOf('SELECT id, title FROM product WHERE id = ANY ($1)', ids),
    page: ({ ids }: Ids) =>
      rowsOf('SELECT title, amount FROM product JOIN price ON product_id = id WHERE id = ANY ($1)', ids),

    // purchasing
    arriving: ({ ids }: Ids) =>
      rowsOf(
        'SELECT product_id AS id, sum(quantity)::int AS quantity FROM purchase WHERE product_id = ANY ($1) GROUP BY 1',
        ids,
      ),
    margin: ({ ids }: Ids) =>
      rowsOf(
        'SELECT id, amount - cost AS margin FROM purchase JOIN price USING (product_id) WHERE product_id = ANY ($1)',
        ids,
      ),

    // stock
    inStock: ({ ids }: Ids) => rowsOf('SELECT product_id AS id, quantity FROM stock WHERE product_id = ANY ($1)', ids),
    worth: ({ ids }: Ids) =>
      rowsOf(
        'SELECT sum(quantity * amount)::int AS worth FROM stock JOIN price USING (product_id) WHERE product_id = ANY ($1)',
        ids,
      ),

    // orders
    prices: ({ ids }: Ids) => rowsOf('SELECT product_id AS id, amount FROM price WHERE product_id = ANY ($1)', ids),
    total: ({ ids }: Ids) =>
      rowsOf(
        'SELECT customer_id AS id, sum(quantity * amount)::int AS total FROM cart JOIN price USING (product_id) WHERE customer_id = ANY ($1) GROUP BY 1',
        ids,
      ),
    report: () => rowsOf(report),
  };
};
