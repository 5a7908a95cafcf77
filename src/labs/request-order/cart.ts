/** Defines this lab's shopping cart, and provides functions for reading cart rows and changes from a history. */

import type { Invoke, ServerState } from '../../common/protocol/history.ts';
import { redisBroker } from '../../course/workloads/messaging/redis-broker.ts';
import { postgresJournal } from '../../course/workloads/services/postgres-journal.ts';
import type { ServerSpec } from '../../engine/servers/server-spec.ts';
import { queueTables } from '../../patterns/keyed-queue.ts';
import { entryTable } from '../../patterns/versioned-write.ts';
import type { Change } from './naive.ts';

export const sender = 'shop';
export const instances = ['service-1', 'service-2'] as const;
export type Instance = (typeof instances)[number];

/** The prefix of all stream names. */
export const queue = 'queue';

export const services: readonly ServerSpec[] = [
  { id: 'carts', kind: 'postgres', content: `${entryTable}\n${queueTables}\n${postgresJournal}` },
  redisBroker,
];

/** The server state to record. It includes cart rows, queues, consumer positions, locks and lock waits. */
export const watch = ['entry', queue, 'lock:', 'waiting/'] as const;

/** Ann adds a book to her cart and then removes it. */
export const [addBook, removeBook]: readonly [Change, Change] = [
  { key: 'book', version: 1, quantity: 1 },
  { key: 'book', version: 2, quantity: null },
];

/** Returns a cart item's stored quantity (null if it was removed), or undefined if the state is not a cart row. */
export function lineIn({ service, key, value }: ServerState): { readonly quantity: unknown } | undefined {
  if (service !== 'carts' || !key.startsWith('entry/')) return undefined;
  return { quantity: value === null ? null : (JSON.parse(value).value ?? null) };
}

/** Returns the change in a `send` request, or undefined for any other operation. */
export function changeIn({ process, operation, value }: Invoke): Change | undefined {
  return process === sender && operation === 'send' ? (value as Change) : undefined;
}
