/** Builds the order report with `patterns/api-composition.ts`, using one batched call per service. */
import type { Call, ServiceTools } from 'distributed-lab';
import { type Answers, type Id, type Identified, lookUp } from '../../patterns/api-composition.ts';
import type { Line } from './naive.ts';

interface Own {
  readonly order: number;
  readonly customer_id: number;
  readonly product_id: number;
  readonly quantity: number;
}

const ownLines = `
SELECT o.id AS "order", o.customer_id, l.product_id, l.quantity
FROM orders o JOIN order_line l ON l.order_id = o.id ORDER BY o.id`;

const ownPrices = 'SELECT product_id AS id, amount FROM price WHERE product_id = ANY ($1)';

type Counted = Identified & { readonly quantity: number };
type Priced = Identified & { readonly amount: number };

/** Timeout for each service call, in milliseconds. */
const limit = 1500;

function asking(call: Call) {
  return <Answer extends Identified>(
    process: string,
    operation: string,
    ids: readonly Id[],
  ): Promise<Answers<Answer>> => lookUp(ids, (some) => call<Answer[]>(process, operation, { ids: some }), { limit });
}

async function complete(call: Call, lines: readonly Own[], priceOf: (id: Id) => number | null): Promise<Line[]> {
  const ask = asking(call);
  const products = lines.map(({ product_id }) => product_id);
  const [customers, titles, inStock, arriving] = await Promise.all([
    ask<Identified & { readonly name: string; readonly city: string }>(
      'users',
      'customers',
      lines.map(({ customer_id }) => customer_id),
    ),
    ask<Identified & { readonly title: string }>('goods', 'products', products),
    ask<Counted>('stock', 'inStock', products),
    ask<Counted>('purchasing', 'arriving', products),
  ]);
  return lines.map(({ order, customer_id, product_id, quantity }) => ({
    order,
    customer: customers.map(customer_id, (customer) => customer?.name ?? null),
    city: customers.map(customer_id, (customer) => customer?.city ?? null),
    title: titles.map(product_id, (product) => product?.title ?? null),
    quantity,
    price: priceOf(product_id),
    inStock: inStock.map(product_id, (stock) => stock?.quantity ?? 0),
    arriving: arriving.map(product_id, (purchases) => purchases?.quantity ?? 0),
  }));
}

export const roundOne = ({ database, call }: ServiceTools) => ({
  async report() {
    const { rows: lines } = await database.query<Own>(ownLines);
    const { rows } = await database.query<Priced>(ownPrices, [lines.map(({ product_id }) => product_id)]);
    const prices = new Map(rows.map(({ id, amount }) => [id, amount]));
    return complete(call, lines, (id) => prices.get(id) ?? null);
  },
});

export const roundTwo = ({ database, call }: ServiceTools) => ({
  async report() {
    const { rows: lines } = await database.query<Own>(ownLines);
    const products = lines.map(({ product_id }) => product_id);
    const prices = await asking(call)<Priced>('price', 'prices', products);
    return complete(call, lines, (id) => prices.map(id, (price) => price?.amount ?? null));
  },
});
