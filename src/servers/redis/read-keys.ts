/** Reading keys of Redis, many in one round trip. */
import type { Redis } from 'ioredis';
import type { ObservedState } from '../core/admin.ts';
import { readStream, type Stream } from './streams.ts';

/** A read of one key. `value` is null when it does not exist. */
export interface KeyState extends Pick<ObservedState, 'value' | 'left'> {
  /** Of a stream. */
  readonly entries?: Stream['entries'];
}

type Reply = [Error | null, unknown];

const gone: KeyState = { value: null, left: null };

/**
 * Reads keys: a string as it is, a hash as JSON, a stream as its summary and its entries; of other types only that they
 * are there.
 * @throws the connection's error, or the server's refusal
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
      // Each is true of its own moment only: the key can have come or gone in between.
      if (ms === -2 || (!wrong && value === null)) return gone;
      const left = Number(ms) < 0 ? null : Number(ms) * 1e6;
      return wrong ? contentOf(redis, key, left) : { value: String(value), left };
    }),
  );
}

async function contentOf(redis: Redis, key: string, left: number | null): Promise<KeyState> {
  const type = await redis.type(key);
  if (type === 'none') return gone;
  if (type === 'hash') return { value: JSON.stringify(await redis.hgetall(key)), left };
  if (type !== 'stream') return { value: `(${type})`, left };
  const stream = await readStream(redis, key);
  return stream ? { value: stream.summary, entries: stream.entries, left } : gone;
}

/** What was read of a key. */
export interface LastRead {
  readonly truth: KeyState;
  /** When it was read, ms of `performance.now()`. */
  readonly at: number;
}

/** What is left of a lease now, at the least: the server may have looked as soon as it was asked. */
export function sinceRead(truth: KeyState, began: number): KeyState {
  if (truth.left === null) return truth;
  return { ...truth, left: Math.max(0, Math.round(truth.left - (performance.now() - began) * 1e6)) };
}

/** Whether a key is not as it was: there or not, its value, or a lease that does not simply run down. */
export function isChange(known: LastRead | undefined, truth: KeyState): boolean {
  if (known === undefined || truth.value === null) return known !== undefined || truth.value !== null;
  const before = known.truth;
  if (before.value !== truth.value || (before.left === null) !== (truth.left === null)) return true;
  if (before.left === null || truth.left === null) return false;
  const expected = before.left - (performance.now() - known.at) * 1e6;
  return Math.abs(truth.left - expected) > 20e6;
}
