/**
 * A single-server Redis lock, acquired with `SET key token NX PX` and released with an atomic compare-and-delete.
 *
 * Source: "Distributed Locks with Redis", the section on a single instance,
 * https://redis.io/docs/latest/develop/clients/patterns/distributed-locks/
 *
 * Guarantees: until `Lease.validUntil`, no other client of this Redis server holds the same lock. A lost response never
 * leaves a client waiting for its own lease to expire, because each retry atomically sets the key or recognizes the
 * client's own token. This guarantee holds whether or not the Redis client resends commands automatically, as ioredis
 * does by default.
 *
 * Requirements: Redis must not lose data, fail over or evict the key. Other code must not write to the key. The
 * client's and the server's clocks must run at the same rate. In Redis Cluster, these requirements apply to the node
 * that owns the key.
 *
 * Limits: a process that pauses until its lease has expired can resume and write while another client holds the lock.
 * Only a fencing token check in the store prevents such writes (`redis-fenced-lock.ts`).
 */
import { randomBytes } from 'node:crypto';
import { setTimeout as pause } from 'node:timers/promises';

/** The Redis commands that the lock needs. An ioredis `Redis` or `Cluster` client implements this interface. */
export interface RedisCommands {
  set(key: string, value: string, px: 'PX', milliseconds: number, nx: 'NX'): Promise<'OK' | null>;
  eval(script: string, keys: number, ...args: string[]): Promise<unknown>;
}

/** Options for {@link acquireRedisLock}. */
export interface RedisLockOptions {
  /** Lease duration in whole milliseconds. A crashed holder blocks other clients for at most this long. */
  readonly ttl: number;
  /** Maximum delay between attempts in milliseconds (default: 50). Each delay is a random 50–100% of this value. */
  readonly retry?: number;
  /** A signal that cancels the acquisition, even while a request is in flight. */
  readonly signal?: AbortSignal;
}

/** An acquired Redis lock. Pass it to {@link releaseRedisLock} to release it. */
export interface Lease {
  readonly key: string;
  /** The owner token (20 random bytes in hex), which is the key's value while this client holds the lock. */
  readonly token: string;
  /** The time after which the lock must be treated as lost, in milliseconds on the `performance.now()` clock. */
  readonly validUntil: number;
}

// Returns the remaining lease in milliseconds, or 0 if another client holds the lock. The caller may already hold the
// lock if an earlier request succeeded but its response was lost.
const retryScript = `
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

/**
 * Acquires a Redis lock, waiting until it is free. Connection failures are retried. If the call fails, it tries to
 * release the lock in case Redis has already granted it.
 *
 * The lease is measured on the monotonic clock from just before the request is sent. Redis starts the lease later, so
 * `validUntil` is slightly earlier than the actual expiration time.
 * @param key the lock's full key name in Redis.
 * @throws the signal's reason if it aborts.
 * @throws the Redis error if a retry cannot fix it, for example when the key has the wrong type.
 */
export async function acquireRedisLock(redis: RedisCommands, key: string, options: RedisLockOptions): Promise<Lease> {
  refuseNodeRedis(redis);
  const { ttl, retry = 50, signal } = options;
  signal?.throwIfAborted();
  const token = randomBytes(20).toString('hex');
  try {
    for (let first = true; ; first = false) {
      const sent = performance.now();
      const request = first
        ? redis.set(key, token, 'PX', ttl, 'NX').then((answer) => (answer === 'OK' ? ttl : 0))
        : redis.eval(retryScript, 1, key, token, String(ttl));
      // Wait for at most one lease duration. A later response could only grant a lease that has already expired.
      const left = await within(ttl, request, signal).catch(unlessTransient);
      const validUntil = sent + Number(left ?? 0);
      if (performance.now() < validUntil) return { key, token, validUntil };
      await pause(retry * (0.5 + Math.random() / 2), undefined, signal ? { signal } : {});
    }
  } catch (error) {
    // An in-flight request may still acquire the lock. Send a release, which Redis will run after that request.
    redis.eval(releaseScript, 1, key, token).catch(() => {});
    throw signal?.aborted ? signal.reason : error;
  }
}

/**
 * Releases a Redis lock, deleting its key only if it still contains this client's token.
 * @param signal cancels waiting for the response, but does not cancel the release.
 * @returns false if this client no longer held the lock, for example because the lease had expired.
 * @throws the connection's error or the signal's reason if no response arrives. If the release did not reach Redis, the
 * lock is freed when its lease expires.
 */
export async function releaseRedisLock(redis: RedisCommands, lease: Lease, signal?: AbortSignal): Promise<boolean> {
  refuseNodeRedis(redis);
  const request = redis.eval(releaseScript, 1, lease.key, lease.token);
  return Number(await within(undefined, request, signal)) === 1;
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
