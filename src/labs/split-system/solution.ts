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

interface Entity {
  readonly id: number;
}

const ownLines = `
SELECT o.id AS "order", o.customer_id AS customer, l.product_id AS product, l.quantity
FROM orders o JOIN order_line l ON l.order_id = o.id ORDER BY o.id`;

/** Fetches a service's records in one batch, keyed by ID. Returns null if the call fails. */
async function fetchByIds<T extends Entity>(
  call: Call,
  owner: string,
  operation: string,
  ids: readonly number[],
): Promise<Map<number, T> | null> {
  try {
    const records = await call<T[]>(owner, operation, { ids: [...new Set(ids)] });
    return new Map(records.map((record) => [record.id, record]));
  } catch {
    return null;
  }
}

async function enrich(call: Call, lines: readonly LocalLine[], prices: Map<number, number> | null): Promise<Line[]> {
  const products = lines.map(({ product }) => product);
  const [customers, titles, stock, purchases] = await Promise.all([
    fetchByIds<Entity & { name: string; city: string }>(
      call,
      'users',
      'customers',
      lines.map(({ customer }) => customer),
    ),
    fetchByIds<Entity & { title: string }>(call, 'goods', 'products', products),
    fetchByIds<Entity & { quantity: number }>(call, 'stock', 'inStock', products),
    fetchByIds<Entity & { quantity: number }>(call, 'purchasing', 'arriving', products),
  ]);
  return lines.map(({ order, customer, product, quantity }) => ({
    order,
    customer: customers?.get(customer)?.name ?? null,
    city: customers?.get(customer)?.city ?? null,
    title: titles?.get(product)?.title ?? null,
    quantity,
    price: prices?.get(product) ?? null,
    // A missing record means 0. A failed call means that the quantity is unknown (null).
    inStock: stock && (stock.get(product)?.quantity ?? 0),
    arriving: purchases && (purchases.get(product)?.quantity ?? 0),
  }));
}

export const roundOne = ({ database, call }: ServiceTools) => ({
  async report() {
    const { rows: lines } = await database.query<LocalLine>(ownLines);
    const { rows } = await database.query<{ id: number; amount: number }>('SELECT product_id AS id, amount FROM price');
    return enrich(call, lines, new Map(rows.map(({ id, amount }) => [id, amount])));
  },
});

export const roundTwo = ({ database, call }: ServiceTools) => ({
  async report() {
    const { rows: lines } = await database.query<LocalLine>(ownLines);
    const ids = lines.map(({ product }) => product);
    const prices = await fetchByIds<Entity & { amount: number }>(call, 'price', 'prices', ids);
    return enrich(call, lines, prices && new Map([...prices].map(([id, { amount }]) => [id, amount])));
  },
});
