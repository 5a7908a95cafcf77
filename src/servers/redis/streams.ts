/** What a Redis says of a stream: its entries, and what its consumer groups have taken and not acknowledged. */
import type { Redis } from 'ioredis';
import type { ObservedState } from '../core/admin.ts';

/** At most so many entries of a stream, and of what is pending in a group, are told. */
const limit = 1000;

export interface Stream {
  /** JSON: `length`, `last` (id), `groups` with their `name`, `delivered` (last id), `consumers` and `pending` entries. */
  readonly summary: string;
  /** Fields of each entry as JSON, by its id. */
  readonly entries: ReadonlyMap<string, string>;
}

/** What XINFO replies: names and values in turn. */
type Flat = readonly unknown[];

/**
 * Reads a stream with its groups in one command; null: there is none.
 * Source: https://redis.io/docs/latest/commands/xinfo-stream/
 * @throws the server's refusal
 */
export async function readStream(redis: Redis, key: string): Promise<Stream | null> {
  const reply = (await redis.call('XINFO', 'STREAM', key, 'FULL', 'COUNT', limit).catch((error: Error) => {
    if (error.message.includes('no such key')) return null;
    throw error;
  })) as Flat | null;
  if (reply === null) return null;
  const stream = pairs(reply);
  const groups = (stream.groups as Flat[]).map((flat) => {
    const group = pairs(flat);
    return {
      name: group.name,
      delivered: group['last-delivered-id'],
      consumers: (group.consumers as Flat[]).map((consumer) => pairs(consumer).name),
      pending: (group.pending as Flat[]).map(([id, consumer, , deliveries]) => ({ id, consumer, deliveries })),
    };
  });
  const entries = (stream.entries as [string, Flat][]).map(
    ([id, fields]) => [id, JSON.stringify(pairs(fields))] as const,
  );
  const summary = JSON.stringify({ length: stream.length, last: stream['last-generated-id'], groups });
  return { summary, entries: new Map(entries) };
}

function pairs(flat: Flat): Record<string, unknown> {
  return Object.fromEntries(flat.flatMap((name, i) => (i % 2 === 0 ? [[String(name), flat[i + 1]]] : [])));
}

/** Entries that have come or gone between two reads, and for a look (cause 'seen') those that are still there. */
export function entryChanges(
  key: string,
  before: Stream['entries'] | undefined,
  now: Stream['entries'] | undefined,
  cause: string,
): ObservedState[] {
  const seen: ObservedState[] = [];
  for (const [id, value] of now ?? []) {
    if (before?.has(id) && cause !== 'seen') continue;
    seen.push({ key: `${key}/${id}`, value, left: null, cause: cause === 'seen' ? cause : 'xadd' });
  }
  for (const id of before?.keys() ?? []) {
    if (now?.has(id)) continue;
    seen.push({ key: `${key}/${id}`, value: null, left: null, cause: cause === 'pending' ? 'xdel' : cause });
  }
  return seen;
}
