/**
 * A Redis lock whose fencing tokens are issued by the protected store. The tokens remain safe after a Redis failover.
 *
 * A counter in Redis can go backward when a lagging replica is promoted, so this pattern keeps the counter in the
 * store. A client acquires the lock in three steps:
 * 1. Read the row's current fencing token.
 * 2. Acquire the Redis lock, as in `redis-lock.ts`.
 * 3. Increment the token with a compare-and-set, as in optimistic locking. If the token has changed, start over.
 *
 * The compare-and-set fails if another client has incremented the token first. This can happen if this client was slow
 * or Redis lost its lock. Each client reads the token before acquiring the lock and increments it afterward, so tokens
 * are always issued in acquisition order.
 *
 * Source: Martin Kleppmann, "How to do distributed locking",
 * https://martin.kleppmann.com/2016/02/08/how-to-do-distributed-locking.html
 *
 * Guarantees: if two clients both believe that they hold the lock, the store accepts writes only from the later one,
 * even if Redis has lost data or responses have been dropped.
 *
 * Requirements: every writer must pass its token to `writeFenced` (`fenced-write.ts`). The row must already exist, and
 * the store must be durable.
 *
 * Limits: mutual exclusion is not guaranteed. The Redis lock only reduces contention, and safety comes from the store's
 * token check.
 */
import { randomBytes } from 'node:crypto';
import { setTimeout as pause } from 'node:timers/promises';

/** The Redis commands that the lock needs. An ioredis `Redis` or `Cluster` client implements this interface. */
export interface RedisCommands {
  get(key: string): Promise<string | null>;
  eval(script: string, keys: number, ...args: string[]): Promise<unknown>;
}

/** A connection to the Postgres database that issues the fencing tokens. */
export interface Sql {
  query<Row>(
    statement: string,
    values: readonly unknown[],
  ): Promise<{ readonly rows: Row[]; readonly rowCount: number | null }>;
}

/** Options for {@link acquireStoreFencedLock}. */
export interface StoreFencedLockOptions {
  /** Lease duration in whole milliseconds. */
  readonly ttl: number;
  /** Maximum delay between attempts in milliseconds (default: 50). Each delay is a random 50–100% of this value. */
  readonly retry?: number;
  /** A signal that cancels the acquisition, even while a request to Redis or Postgres is in flight. */
  readonly signal?: AbortSignal;
}

/** An acquired Redis lock with a fencing token issued by the store. */
export interface StoreFencedLock {
  readonly key: string;
  /** The owner token (20 random bytes in hex), which is the key's value while this client holds the lock. */
  readonly token: string;
  /** The fencing token, which is higher than that of every previous holder. */
  readonly fence: number;
  /** The time after which the lock must be treated as lost, in milliseconds on the `performance.now()` clock. */
  readonly validUntil: number;
}

// Returns the remaining lease in milliseconds, or 0 if another client holds the lock. The caller may already hold the
// lock if an earlier request succeeded but its response was lost.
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

/** Matches the transient errors that Redis returns while it is starting, failing over or overloaded. */
const transient = /LOADING|READONLY|MASTERDOWN|CLUSTERDOWN|TRYAGAIN|BUSY|MISCONF|NOREPLICAS|OOM/;

/** The longest delay that `setTimeout` supports, in ms. A longer one fires immediately. */
const maxDelay = 2 ** 31 - 1;

/** An acquired Redis lease, and the fencing token that was read from the row beforehand. */
interface Taken {
  readonly read: number;
  readonly validUntil: number;
}

/**
 * Acquires the Redis lock for an order and gets a fencing token from the order's row. The function waits until the lock
 * is free, and retries Redis connection failures. If the call fails, it tries to release the lock in case Redis has
 * already granted it.
 * @param key the order ID, which is also the lock's full key name in Redis.
 * @throws the database's error if a query fails.
 * @throws the signal's reason if it aborts.
 * @throws the Redis error if a retry cannot fix it, for example when the key has the wrong type.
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
    // Either this client was too slow, or Redis granted the lock to two clients. Release the lock and start over.
    redis.eval(releaseScript, 1, key, token).catch(() => {});
  }
}

/** Reads the row's fencing token and then acquires the Redis lock, retrying until it succeeds. */
async function take(
  redis: RedisCommands,
  sql: Sql,
  key: string,
  token: string,
  { ttl, retry = 50, signal }: StoreFencedLockOptions,
): Promise<Taken> {
  /** The fencing token read before an attempt that may have acquired the lock. Retries must reuse this token. */
  let unsure: number | undefined;
  for (;;) {
    const holder = await within(ttl, redis.get(key), signal).catch(unlessTransient);
    if (holder === null || holder === token) {
      const read = unsure ?? (await readFence(sql, key, signal));
      const sent = performance.now();
      const request = redis.eval(acquireScript, 1, key, token, String(ttl));
      // Wait for at most one lease duration. A later response could only grant a lease that has already expired.
      const left = await within(ttl, request, signal).catch(unlessTransient);
      const validUntil = sent + Number(left ?? 0);
      if (performance.now() < validUntil) return { read, validUntil };
      if (Number(left) !== 0) unsure = read;
    }
    await pause(retry * (0.5 + Math.random() / 2), undefined, signal ? { signal } : {});
  }
}

async function readFence(sql: Sql, key: string, signal: AbortSignal | undefined): Promise<number> {
  const request = sql.query<{ fence: string }>('SELECT fence FROM orders WHERE id = $1', [key]);
  const { rows } = await within(undefined, request, signal);
  if (!rows[0]) throw new Error(`Order ${key} does not exist. Insert its row before acquiring the lock.`);
  return Number(rows[0].fence);
}

/**
 * Releases a lock that was acquired with {@link acquireStoreFencedLock}.
 * @param signal cancels waiting for the response, but does not cancel the release.
 * @returns false if this client no longer held the lock, for example because the lease had expired.
 * @throws the connection's error or the signal's reason if no response arrives. If the release did not reach Redis, the
 * lock is freed when its lease expires.
 */
export async function releaseStoreFencedLock(
  redis: RedisCommands,
  lock: StoreFencedLock,
  signal?: AbortSignal,
): Promise<boolean> {
  refuseNodeRedis(redis);
  return Number(await within(undefined, redis.eval(releaseScript, 1, lock.key, lock.token), signal)) === 1;
}

/**
 * Ignores errors that a retry may fix (connection errors, timeouts and transient Redis errors) and rethrows the rest.
 */
function unlessTransient(error: unknown): void {
  if (error instanceof Error && error.name === 'ReplyError' && !transient.test(error.message)) throw error;
}

/**
 * Waits for a response for at most `limit` milliseconds.
 * @throws Error if the wait times out, or the signal's reason if it aborts.
 */
function within<T>(limit: number | undefined, answer: Promise<T>, signal: AbortSignal | undefined): Promise<T> {
  if (limit === undefined && !signal) return answer;
  return new Promise((resolve, reject) => {
    const giveUp = (): void =>
      end(() => reject(signal?.aborted ? signal.reason : new Error(`No response within ${limit} ms.`)));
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

/**
 * Rejects node-redis clients, which have the same method names but silently ignore positional arguments such as `NX`.
 */
function refuseNodeRedis(redis: object): void {
  if ('evalSha' in redis) throw new TypeError('This pattern does not support node-redis. Pass an ioredis client.');
}
