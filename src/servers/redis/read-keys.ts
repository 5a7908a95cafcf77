/** Reads multiple Redis keys in one round trip. */
import type { Redis } from 'ioredis';
import type { ObservedState } from '../core/admin.ts';
import { readStream, type Stream } from './streams.ts';

/** The result of reading a key. `value` is null if the key does not exist. */
export interface KeyState extends Pick<ObservedState, 'value' | 'left'> {
  /** The entries, if the key is a stream. */
  readonly entries?: Stream['entries'];
}

type Reply = [Error | null, unknown];

const gone: KeyState = { value: null, left: null };

/**
 * Reads keys. Returns strings unchanged, hashes as JSON, and streams as a summary with entries. For other types,
 * returns only the type name.
 * @throws if the connection fails or the server rejects a command.
 */
export async function readKeys(redis: Redis, keys: readonly string[]): Promise<KeyState[]> {
  const pipeline = redis.pipeline();
  for (const key of keys) pipeline.get(key).pttl(key);
  const replies = ((await pipeline.exec()) ?? []) as Reply[];
  return Promise.all(
    keys.map(async (key, i) => {
      const [[wrong, value], [refused, ms]] = replies.slice(2 * i, 2 * i + 2) as [Reply, Reply];
      if (refused) throw refused;
      if (wrong && !wrong.message.startsWith('WRONGTYPE')) throw wrong;
      // GET and PTTL are not atomic, so the key may have been created or deleted between them.
      if (ms === -2 || (!wrong && value === null)) return gone;
      const left = Number(ms) < 0 ? null : Number(ms) * 1e6;
      return wrong ? contentOf(redis, key, left) : { value: String(value), left };
    }),
  );
}

async function contentOf(redis: Redis, key: string, left: number | null): Promise<KeyState> {
  const type = await redis.type(key);
  if (type === 'none') return gone;
  if (type === 'hash') {
    const fields = await redis.hgetall(key);
    // Redis has no empty hashes, so the key was deleted after TYPE.
    return Object.keys(fields).length > 0 ? { value: JSON.stringify(fields), left } : gone;
  }
  if (type !== 'stream') return { value: `(${type})`, left };
  const stream = await readStream(redis, key);
  return stream ? { value: stream.summary, entries: stream.entries, left } : gone;
}

/** The last observed state of a key. */
export interface LastRead {
  readonly truth: KeyState;
  /** Time of the read, from `performance.now()`. */
  readonly at: number;
}

/**
 * Subtracts the time elapsed since the request was sent from the key's TTL. The result is a lower bound, because the
 * server read the TTL some time after the request was sent.
 */
export function sinceRead(truth: KeyState, began: number): KeyState {
  if (truth.left === null) return truth;
  return { ...truth, left: Math.max(0, Math.round(truth.left - (performance.now() - began) * 1e6)) };
}

/**
 * Returns whether a key was created, deleted, modified or given a new TTL. The normal TTL countdown is not a change.
 */
export function isChange(known: LastRead | undefined, truth: KeyState): boolean {
  if (known === undefined || truth.value === null) return known !== undefined || truth.value !== null;
  const before = known.truth;
  if (before.value !== truth.value || (before.left === null) !== (truth.left === null)) return true;
  if (before.left === null || truth.left === null) return false;
  const expected = before.left - (performance.now() - known.at) * 1e6;
  return Math.abs(truth.left - expected) > 20e6;
}
