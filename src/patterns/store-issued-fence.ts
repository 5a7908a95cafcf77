/**
 * A lock on a Redis that may be failed over, with fencing tokens from the store that it protects.
 *
 * Tokens that Redis counts go back when a replica is promoted that had not heard of them. Here the store counts: who wants
 * the lock reads the row's token first, takes the lock, and then moves the token on, if it is still the one that was read.
 * Who took the lock before and is late finds it moved, and so does everybody of whom Redis has forgotten: whatever Redis
 * loses, tokens are in the order in which the lock was won, since each was read before that and moved after it.
 *
 * Source: fencing tokens, Martin Kleppmann, "How to do distributed locking",
 * https://martin.kleppmann.com/2016/02/08/how-to-do-distributed-locking.html; the store's part is a compare-and-set, as in
 * optimistic locking. The lock itself is as in `redis-lock.ts`.
 *
 * What it promises: of two that think they have the lock, the store takes writes only from the later one, whatever Redis has
 * lost and whichever answers were.
 *
 * Under which conditions: everybody who writes shows the token, by `writeFenced` in `fenced-write.ts`; the row is there; and the
 * store keeps what it commits.
 *
 * Where it is not enough: it does not promise that there is only one holder. Redis saves the store from contention; it is the
 * store that decides.
 */
import { randomBytes } from 'node:crypto';
import { setTimeout as pause } from 'node:timers/promises';

/** The commands of Redis that the lock needs; a connection of ioredis has them, to one Redis or to a cluster. */
export interface RedisCommands {
  get(key: string): Promise<string | null>;
  eval(script: string, keys: number, ...args: string[]): Promise<unknown>;
  /** Not used. Declared so that adapters written for earlier versions still compile. */
  set?: ((key: string, value: string, px: 'PX', milliseconds: number, nx: 'NX') => Promise<'OK' | null>) | object;
}

/** A connection to Postgres. */
export interface Sql {
  query<Row>(
    statement: string,
    values: readonly unknown[],
  ): Promise<{ readonly rows: Row[]; readonly rowCount: number | null }>;
}

export interface StoreFencedLockOptions {
  /** Length of the lease, whole ms. */
  readonly ttl: number;
  /** Longest pause between two tries, ms; each is random between half of it and all. */
  readonly retry?: number;
  /** Gives up the wait, also for an answer of either server. */
  readonly signal?: AbortSignal;
}

export interface StoreFencedLock {
  readonly key: string;
  /** 20 random bytes in hex: the key's value while the lock is ours. */
  readonly token: string;
  /** Higher than that of everybody who won the lock before. */
  readonly fence: number;
  /** Until when the lock is ours at the latest, on the clock of `performance.now()`, ms. */
  readonly validUntil: number;
}

// For how long the lock is ours, ms; 0: it is another's. It may be ours already, by a request whose answer was lost.
const acquireScript = `
if redis.call('set', KEYS[1], ARGV[1], 'NX', 'PX', ARGV[2]) then
  return tonumber(ARGV[2])
end
if redis.call('get', KEYS[1]) == ARGV[1] then
  return redis.call('pttl', KEYS[1])
end
return 0`;

const releaseScript = `
if redis.call('get', KEYS[1]) == ARGV[1] then
  return redis.call('del', KEYS[1])
end
return 0`;

/** What Redis answers while it starts, fails over or is too busy; its other errors do not pass. */
const passing = /LOADING|READONLY|MASTERDOWN|CLUSTERDOWN|TRYAGAIN|BUSY|MISCONF|NOREPLICAS|OOM/;

/** The longest delay that `setTimeout` supports, in ms. A longer one fires immediately. */
const maxDelay = 2 ** 31 - 1;

/** A lock that Redis has given, and the row's token as it was before that. */
interface Taken {
  readonly read: number;
  readonly validUntil: number;
}

/**
 * Waits for the lock on the order `key`, which is its whole name in Redis, too. Connections to Redis that fail are outlived.
 * @throws the store's error; the signal's reason when the wait is given up; an error that Redis answers and will answer again.
 *   Nothing of the lock stays then in a Redis that can be reached
 */
export async function acquireStoreFencedLock(
  redis: RedisCommands,
  sql: Sql,
  key: string,
  options: StoreFencedLockOptions,
): Promise<StoreFencedLock> {
  refuseNodeRedis(redis);
  const { signal } = options;
  for (;;) {
    signal?.throwIfAborted();
    const token = randomBytes(20).toString('hex');
    try {
      const { read, validUntil } = await take(redis, sql, key, token, options);
      const fence = read + 1;
      const moved = sql.query('UPDATE orders SET fence = $2 WHERE id = $1 AND fence = $3', [key, fence, read]);
      const { rowCount } = await within(undefined, moved, signal);
      if (rowCount === 1 && performance.now() < validUntil) return { key, token, fence, validUntil };
    } catch (error) {
      redis.eval(releaseScript, 1, key, token).catch(() => {});
      throw signal?.aborted ? signal.reason : error;
    }
    // Somebody has moved it on since: we are late, or Redis has given the lock to both of us.
    redis.eval(releaseScript, 1, key, token).catch(() => {});
  }
}

/** Waits until Redis gives the lock. */
async function take(
  redis: RedisCommands,
  sql: Sql,
  key: string,
  token: string,
  { ttl, retry = 50, signal }: StoreFencedLockOptions,
): Promise<Taken> {
  /** What was read before the first request whose outcome we do not know: it may have been granted. */
  let unsure: number | undefined;
  for (;;) {
    const holder = await within(ttl, redis.get(key), signal).catch(unlessPassing);
    if (holder === null || holder === token) {
      const read = unsure ?? (await readFence(sql, key, signal));
      const sent = performance.now();
      const asked = redis.eval(acquireScript, 1, key, token, String(ttl));
      // An answer that takes as long as the lease is worth nothing.
      const left = await within(ttl, asked, signal).catch(unlessPassing);
      const validUntil = sent + Number(left ?? 0);
      if (performance.now() < validUntil) return { read, validUntil };
      if (Number(left) !== 0) unsure = read;
    }
    await pause(retry * (0.5 + Math.random() / 2), undefined, signal ? { signal } : {});
  }
}

async function readFence(sql: Sql, key: string, signal: AbortSignal | undefined): Promise<number> {
  const asked = sql.query<{ fence: string }>('SELECT fence FROM orders WHERE id = $1', [key]);
  const { rows } = await within(undefined, asked, signal);
  if (!rows[0]) throw new Error(`There is no order ${key}.`);
  return Number(rows[0].fence);
}

/**
 * Gives the lock up.
 * @param signal ends the wait for an answer
 * @returns false when it was not ours any more
 * @throws the error of the connection, or the signal's reason; the lock is then free at `validUntil` at the latest
 */
export async function releaseStoreFencedLock(
  redis: RedisCommands,
  lock: StoreFencedLock,
  signal?: AbortSignal,
): Promise<boolean> {
  refuseNodeRedis(redis);
  return Number(await within(undefined, redis.eval(releaseScript, 1, lock.key, lock.token), signal)) === 1;
}

/** What may be otherwise at the next try is let pass: no answer, or one of a Redis that will be well. @throws every other error */
function unlessPassing(error: unknown): void {
  if (error instanceof Error && error.name === 'ReplyError' && !passing.test(error.message)) throw error;
}

/** Waits for an answer, but not for longer than `limit` ms, and not when the signal ends the wait. @throws its reason */
function within<T>(limit: number | undefined, answer: Promise<T>, signal: AbortSignal | undefined): Promise<T> {
  if (limit === undefined && !signal) return answer;
  return new Promise((resolve, reject) => {
    const giveUp = (): void =>
      end(() => reject(signal?.aborted ? signal.reason : new Error(`No answer within ${limit} ms.`)));
    const timer = limit === undefined ? undefined : setTimeout(giveUp, Math.min(limit, maxDelay));
    const end = (settle: () => void): void => {
      clearTimeout(timer);
      signal?.removeEventListener('abort', giveUp);
      settle();
    };
    signal?.addEventListener('abort', giveUp);
    if (signal?.aborted) giveUp();
    answer.then(
      (value) => end(() => resolve(value)),
      (error) => end(() => reject(error)),
    );
  });
}

/** node-redis has methods with the same names, but silently ignores positional arguments such as `NX`. */
function refuseNodeRedis(redis: object): void {
  if ('evalSha' in redis) throw new TypeError('This pattern does not support node-redis. Pass an ioredis client.');
}
