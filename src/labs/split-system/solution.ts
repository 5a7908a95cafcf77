import type { Call, ServiceTools } from 'distributed-lab';

/** An order line. */
interface Line {
  readonly order: number;
  readonly customer: string | null;
  readonly city: string | null;
  readonly title: string | null;
  readonly quantity: number;
  readonly price: number | null;
  readonly inStock: number | null;
  readonly arriving: number | null;
}

/** The fields of an order line that the orders service stores itself. */
interface LocalLine {
  readonly order: number;
  readonly customer: number;
  readonly product: number;
  readonly quantity: number;
}

type Customer = { id: number; name: string; city: string };
type Product = { id: number; title: string };
type Quantity = { id: number; quantity: number };
type Price = { id: number; amount: number };

const ownLines = `
SELECT o.id AS "order", o.customer_id AS customer, l.product_id AS product, l.quantity
FROM orders o JOIN order_line l ON l.order_id = o.id ORDER BY o.id`;

function idsOf(lines: readonly LocalLine[], field: 'customer' | 'product'): number[] {
  return [...new Set(lines.map((line) => line[field]))];
}

/** Indexes a service's records by ID. Returns null if the call fails. */
async function byId<T extends { id: number }>(response: Promise<T[]>): Promise<Map<number, T> | null> {
  try {
    const records = await response;
    return new Map(records.map((record) => [record.id, record]));
  } catch {
    return null;
  }
}

async function enrich(call: Call, lines: readonly LocalLine[], prices: Map<number, Price> | null): Promise<Line[]> {
  // Call each service once, with the IDs from all lines.
  const ids = idsOf(lines, 'product');
  const [customers, titles, stock, purchases] = await Promise.all([
    byId<Customer>(call('users', 'customers', { ids: idsOf(lines, 'customer') })),
    byId<Product>(call('goods', 'products', { ids })),
    byId<Quantity>(call('stock', 'inStock', { ids })),
    byId<Quantity>(call('purchasing', 'arriving', { ids })),
  ]);
  return lines.map(({ order, customer, product, quantity }) => ({
    order,
    customer: customers?.get(customer)?.name ?? null,
    city: customers?.get(customer)?.city ?? null,
    title: titles?.get(product)?.title ?? null,
    quantity,
    price: prices?.get(product)?.amount ?? null,
    // A missing record means 0. A failed call means that the quantity is unknown (null).
    inStock: stock && (stock.get(product)?.quantity ?? 0),
    arriving: purchases && (purchases.get(product)?.quantity ?? 0),
  }));
}

export const roundOne = ({ database, call }: ServiceTools) => ({
  async report() {
    const { rows: lines } = await database.query<LocalLine>(ownLines);
    const { rows } = await database.query<Price>('SELECT product_id AS id, amount FROM price');
    return enrich(call, lines, new Map(rows.map((price) => [price.id, price])));
  },
});

export const roundTwo = ({ database, call }: ServiceTools) => ({
  async report() {
    const { rows: lines } = await database.query<LocalLine>(ownLines);
    const prices = await byId<Price>(call('price', 'prices', { ids: idsOf(lines, 'product') }));
    return enrich(call, lines, prices);
  },
});
