/** The monolith's original report, a single query that joins every service's tables. */
import type { ServiceTools } from 'distributed-lab';

/** An order line with its customer and product details. */
export interface Line {
  readonly order: number;
  readonly customer: string | null;
  readonly city: string | null;
  readonly title: string | null;
  readonly quantity: number;
  /** Unit price in cents. */
  readonly price: number | null;
  /** The quantity in stock, and the quantity on order from publishers. */
  readonly inStock: number | null;
  readonly arriving: number | null;
}

export const report = `
SELECT o.id AS "order", c.name AS customer, c.city, p.title, l.quantity, price.amount AS price,
  coalesce(s.quantity, 0) AS "inStock",
  coalesce((SELECT sum(quantity) FROM purchase WHERE product_id = l.product_id), 0)::int AS arriving
FROM orders o
JOIN order_line l ON l.order_id = o.id
JOIN customer c ON c.id = o.customer_id
JOIN product p ON p.id = l.product_id
JOIN price ON price.product_id = l.product_id
LEFT JOIN stock s ON s.product_id = l.product_id
ORDER BY o.id, p.title`;

export const roundOne = ({ database }: ServiceTools) => ({
  async report() {
    const { rows } = await database.query<Line>(report);
    return rows;
  },
});

export const roundTwo = roundOne;
