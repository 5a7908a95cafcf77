/** The lab's initial database, with one shared schema and a role for each service that will own tables. */
import type { ServerSpec } from '../../engine/servers/server-spec.ts';

/** The tables that each service owns after the first split. */
const firstOwners = {
  users: ['customer'],
  goods: ['product'],
  purchasing: ['purchase'],
  stock: ['stock'],
  orders: ['orders', 'order_line', 'cart', 'price'],
} as const;

/** The tables that move out of the orders service in the second split. */
const secondOwners = { cart: ['cart'], price: ['price'] } as const;

export type Owner = keyof typeof firstOwners | keyof typeof secondOwners;

type Tables = Partial<Record<Owner, readonly string[]>>;
export const rounds: Readonly<Record<'first' | 'second', Tables>> = { first: firstOwners, second: secondOwners };

const owners: readonly string[] = [...Object.keys(firstOwners), ...Object.keys(secondOwners)];
/** The database roles. Each service has its own role, and the monolith's modules share a single role. */
export const logins: readonly string[] = [...owners, 'monolith'];

/** Lets every role resolve unqualified table names in any schema. Reading a table still requires permission. */
export const searchPath: readonly string[] = ['public', ...owners];

const tables = `
CREATE TABLE customer (id int PRIMARY KEY, name text NOT NULL, city text NOT NULL);
CREATE TABLE product (id int PRIMARY KEY, title text NOT NULL);
CREATE TABLE purchase (
  id int PRIMARY KEY,
  product_id int NOT NULL REFERENCES product,
  quantity int NOT NULL,
  cost int NOT NULL
);
CREATE TABLE stock (product_id int PRIMARY KEY REFERENCES product, quantity int NOT NULL);
CREATE TABLE orders (id int PRIMARY KEY, customer_id int NOT NULL REFERENCES customer);
CREATE TABLE order_line (
  order_id int REFERENCES orders,
  product_id int REFERENCES product,
  quantity int NOT NULL,
  PRIMARY KEY (order_id, product_id)
);
CREATE TABLE cart (
  customer_id int REFERENCES customer,
  product_id int REFERENCES product,
  quantity int NOT NULL,
  PRIMARY KEY (customer_id, product_id)
);
CREATE TABLE price (product_id int PRIMARY KEY REFERENCES product, amount int NOT NULL);
`;

/** Sample data. Book 4 has no stock record, and book 3 has no purchase order. */
const rows = `
INSERT INTO customer VALUES (1, 'Ann', 'Oslo'), (2, 'Ben', 'Lisbon'), (3, 'Chen', 'Chengdu');
INSERT INTO product VALUES (1, 'Dune'), (2, 'Emma'), (3, 'Hamlet'), (4, 'Ulysses');
INSERT INTO price VALUES (1, 1200), (2, 900), (3, 700), (4, 2500);
INSERT INTO stock VALUES (1, 12), (2, 3), (3, 0);
INSERT INTO purchase VALUES (1, 1, 20, 800), (2, 2, 10, 500), (3, 2, 5, 450), (4, 4, 4, 1900);
INSERT INTO orders VALUES (1, 1), (2, 2), (3, 3), (4, 1), (5, 3), (6, 2);
INSERT INTO order_line VALUES
  (1, 1, 1), (1, 2, 2), (2, 4, 1), (3, 3, 3), (3, 1, 1), (4, 4, 1), (4, 2, 1), (5, 1, 2), (5, 3, 1), (6, 2, 1), (6, 3, 1), (6, 4, 2);
INSERT INTO cart VALUES (1, 2, 1), (1, 4, 2), (3, 1, 1);
`;

const all = logins.join(', ');

/** Each service's role owns the schema of the same name. Before the split, all roles can read and write all tables. */
const rights = `
${owners.map((owner) => `CREATE SCHEMA ${owner} AUTHORIZATION ${owner};`).join('\n')}
GRANT USAGE ON SCHEMA ${owners.join(', ')} TO ${all};
GRANT SELECT, INSERT, UPDATE, DELETE ON ALL TABLES IN SCHEMA public TO ${all};
${logins.map((login) => `ALTER ROLE ${login} SET search_path = "$user", ${searchPath.join(', ')};`).join('\n')}
`;

export const services: readonly ServerSpec[] = [
  { id: 'postgres', kind: 'postgres', logins, content: `${tables}${rows}${rights}` },
];
