/** The shop's processes, servers and initial data. */

import { postgresJournal } from '../../course/workloads/services/postgres-journal.ts';
import type { Participant } from '../../engine/processes/process-spec.ts';
import { part } from '../../engine/processes/process-spec.ts';
import type { ServerSpec } from '../../engine/servers/server-spec.ts';

export const instances = ['shop-1', 'shop-2'] as const;

export const processes: readonly Participant[] = instances.map((name) =>
  part(name, { part: 'shop', operations: ['buy'], reaches: ['postgres', 'redis'] }),
);

export const watch: readonly string[] = ['product', 'orders', 'waiting/', 'lock:'];

/** Returns the schema and its initial rows. `stock` has no CHECK constraint, so the code must prevent overselling. */
export function shopSchema(books: number): string {
  return `
CREATE TABLE product (
  id text PRIMARY KEY,
  stock int NOT NULL,
  version int NOT NULL DEFAULT 0
);
INSERT INTO product (id, stock) VALUES ('book', ${books}), ('poster', 1);
CREATE TABLE orders (
  id text PRIMARY KEY,
  customer text NOT NULL CHECK (customer <> ''),
  product text NOT NULL,
  quantity int NOT NULL
);
${postgresJournal}`;
}

export const servers: readonly ServerSpec[] = [
  { id: 'postgres', kind: 'postgres', content: shopSchema(10) },
  { id: 'redis', kind: 'redis' },
];
