/** The bookshop that the transaction labs share. An order spans three services, each with its own database. */
import type { ServerSpec } from '../../../engine/servers/server-spec.ts';
import { postgresJournal } from '../services/postgres-journal.ts';

export const shopServices = ['orders', 'inventory', 'accounts'] as const;
export type ShopService = (typeof shopServices)[number];

/** The shop's initial data. Money is in cents. */
export const shop = {
  books: 10,
  balances: { ann: 10_000, shop: 0 },
  price: 2500,
} as const;

const tables: Readonly<Record<ShopService, string>> = {
  orders: `
CREATE TABLE orders (
  id text PRIMARY KEY,
  customer text NOT NULL,
  item text NOT NULL,
  quantity int NOT NULL,
  amount bigint NOT NULL,
  status text NOT NULL
);`,
  inventory: `
CREATE TABLE stock (
  item text PRIMARY KEY,
  quantity int NOT NULL CHECK (quantity >= 0)
);
INSERT INTO stock VALUES ('book', ${shop.books});`,
  accounts: `
CREATE TABLE account (
  owner text PRIMARY KEY,
  balance bigint NOT NULL CHECK (balance >= 0)
);
INSERT INTO account VALUES ('ann', ${shop.balances.ann}), ('shop', ${shop.balances.shop});`,
};

/**
 * Returns a Postgres server spec for each service, with a journal that records every row change.
 * @param more SQL for the lab's additional tables, by service
 */
export function shopDatabases(
  services: readonly ShopService[] = shopServices,
  more: Partial<Record<ShopService, string>> = {},
): ServerSpec[] {
  return services.map((id) => ({
    id,
    kind: 'postgres',
    content: `${tables[id]}\n${more[id] ?? ''}\n${postgresJournal}`,
  }));
}
