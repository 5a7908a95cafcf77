/** Reads a Redis stream's entries and the pending (delivered but unacknowledged) entries of its consumer groups. */
import type { Redis } from 'ioredis';
import type { ObservedState } from '../core/admin.ts';

/** Maximum number of entries reported per stream, and of pending entries per consumer group. */
const limit = 1000;

export interface Stream {
  /**
   * JSON with `length`, `last` (the last ID) and `groups`. Each group has `name`, `delivered` (the last delivered ID),
   * `consumers` and `pending`.
   */
  readonly summary: string;
  /** Each entry's fields as JSON, by entry ID. */
  readonly entries: ReadonlyMap<string, string>;
}

/** An XINFO reply, which alternates names and values. */
type Flat = readonly unknown[];

/**
 * Reads a stream and its consumer groups in one command. Returns null if the stream does not exist.
 * Source: https://redis.io/docs/latest/commands/xinfo-stream/
 * @throws if the server rejects the command.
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

/** Returns the entries added or removed between two reads. If `cause` is 'seen', also returns the unchanged entries. */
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
