/** Replaces the join with service calls in the most obvious way, one order line at a time. */
import type { ServiceTools } from 'distributed-lab';
import type { Line } from './naive.ts';

interface Own {
  readonly order: number;
  readonly customer_id: number;
  readonly product_id: number;
  readonly quantity: number;
  readonly price?: number;
}

const ownLines = `
SELECT o.id AS "order", o.customer_id, l.product_id, l.quantity
FROM orders o JOIN order_line l ON l.order_id = o.id ORDER BY o.id`;

const ownLinesAndPrices = `
SELECT o.id AS "order", o.customer_id, l.product_id, l.quantity, price.amount AS price
FROM orders o JOIN order_line l ON l.order_id = o.id JOIN price USING (product_id) ORDER BY o.id`;

function service(statement: string) {
  return ({ database, call }: ServiceTools) => {
    async function complete({ order, customer_id, product_id, quantity, price }: Own): Promise<Line> {
      const ids = [product_id];
      const [customer] = await call<{ name: string; city: string }[]>('users', 'customers', { ids: [customer_id] });
      const [product] = await call<{ title: string }[]>('goods', 'products', { ids });
      const [stock] = await call<{ quantity: number }[]>('stock', 'inStock', { ids });
      const [purchases] = await call<{ quantity: number }[]>('purchasing', 'arriving', { ids });
      const [quoted] = price === undefined ? await call<{ amount: number }[]>('price', 'prices', { ids }) : [];
      return {
        order,
        customer: customer?.name ?? null,
        city: customer?.city ?? null,
        title: product?.title ?? null,
        quantity,
        price: price ?? quoted?.amount ?? null,
        inStock: stock?.quantity ?? 0,
        arriving: purchases?.quantity ?? 0,
      };
    }

    return {
      async report() {
        const { rows } = await database.query<Own>(statement);
        const lines: Line[] = [];
        for (const row of rows) lines.push(await complete(row));
        return lines;
      },
    };
  };
}

export const roundOne = service(ownLinesAndPrices);
export const roundTwo = service(ownLines);
