/** What is changed in the scenes of this lab: the lines of a cart; and how its rows are read. */

import type { ServerSpec } from '../../engine/servers/server-spec.ts';
import { queueTables } from '../../patterns/keyed-queue.ts';
import { entryTable } from '../../patterns/versioned-write.ts';
import type { Invoke, ServerState } from '../../protocol/history.ts';
import { redisBroker } from '../../workloads/messaging/redis-broker.ts';
import { postgresJournal } from '../../workloads/services/postgres-journal.ts';
import type { Change } from './naive.ts';

export const sender = 'shop';
export const instances = ['service-1', 'service-2'] as const;
export type Instance = (typeof instances)[number];

/** What the names of the streams begin with. */
export const queue = 'queue';

export const services: readonly ServerSpec[] = [
  { id: 'carts', kind: 'postgres', content: `${entryTable}\n${queueTables}\n${postgresJournal}` },
  redisBroker,
];

/** What the servers are asked about: rows, queues and who has come how far in them, locks, and who waits for whom. */
export const watch = ['entry', queue, 'lock:', 'waiting/'] as const;

/** Ann puts a book into her cart, and takes it out again. */
export const [addBook, removeBook]: readonly [Change, Change] = [
  { key: 'book', version: 1, quantity: 1 },
  { key: 'book', version: 2, quantity: null },
];

/** What a key has in the database: a number, or null where it is gone. undefined: this is no line of a cart. */
export function lineIn({ service, key, value }: ServerState): { readonly quantity: unknown } | undefined {
  if (service !== 'carts' || !key.startsWith('entry/')) return undefined;
  return { quantity: value === null ? null : (JSON.parse(value).value ?? null) };
}

/** The change that a request to `send` is about. */
export function changeIn({ process, operation, value }: Invoke): Change | undefined {
  return process === sender && operation === 'send' ? (value as Change) : undefined;
}
