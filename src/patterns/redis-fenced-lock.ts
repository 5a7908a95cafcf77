/**
 * A single-server Redis lock with fencing tokens and automatic lease renewal. Each acquisition gets a fencing token. A
 * watchdog renews the lease while the lock is held, and notifies the holder if the lock is lost. The underlying lock
 * works like `redis-lock.ts`.
 *
 * Sources:
 * - Fencing tokens: Martin Kleppmann, "How to do distributed locking",
 *   https://martin.kleppmann.com/2016/02/08/how-to-do-distributed-locking.html
 * - Redisson's watchdog: https://redisson.pro/docs/data-and-services/locks-and-synchronizers/
 *
 * Guarantees: until `validUntil`, no other client of this Redis server holds the same lock. A key's fencing token
 * increases with every acquisition, so a store that tracks the highest token can reject stale writes
 * (`fenced-write.ts`).
 *
 * Requirements: the client's and the server's clocks must run at the same rate. Redis must not lose data, fail over or
 * evict the keys, because any of these events can cause a token to be issued twice. If you need to tolerate these
 * failures, use `store-issued-fence.ts`. A lock whose counter still needs `redis-migration.ts` cannot be acquired.
 *
 * Limits: when a process freezes, its watchdog freezes too, so a holder can lose the lock well before it is notified.
 * Only the store can reject that holder's writes.
 */
import { randomBytes } from 'node:crypto';
import { setTimeout as pause } from 'node:timers/promises';

/** The Redis command that the lock needs. An ioredis `Redis` or `Cluster` client implements this interface. */
export interface RedisScripts {
  eval(script: string, keys: number, ...args: string[]): Promise<unknown>;
}

/** Options for {@link acquireFencedLock}. */
export interface FencedLockOptions {
  /** Lease duration in whole milliseconds. The watchdog renews the lease every `ttl / 3` while the lock is held. */
  readonly ttl: number;
  /** Maximum delay between attempts in milliseconds (default: 50). Each delay is a random 50–100% of this value. */
  readonly retry?: number;
  /**
   * Time in milliseconds after which the watchdog stops renewing the lease (default: unlimited). Set it so that a hung
   * task cannot hold the lock forever.
   */
  readonly maximumAge?: number;
  /** A signal that cancels the acquisition, even while a request is in flight. */
  readonly signal?: AbortSignal;
}

// Atomically acquires the lock and increments the counter. The script returns one of these values:
// - The new fencing token, if the lock was free.
// - [fencing token, remaining lease in milliseconds], if the caller already holds the lock because an earlier response
//   was lost. No other client can have incremented the counter since then.
// - 0, if another client holds the lock.
// KEYS[3], if given, is the counter's first name. The script fails instead of issuing a token that is too low.
const acquireScript = `
if KEYS[3] and (tonumber(redis.pcall('get', KEYS[3])) or 0) > (tonumber(redis.call('get', KEYS[2])) or 0) then
  return redis.error_reply('ERR This lock has a higher fencing counter from release 0.3.0. Stop its instances, '
    .. 'then call migrateRedisKeys from distributed-lab/patterns/redis-migration.')
end
if redis.call('set', KEYS[1], ARGV[1], 'NX', 'PX', ARGV[2]) then
  return redis.call('incr', KEYS[2])
end
if redis.call('get', KEYS[1]) == ARGV[1] then
  return {tonumber(redis.call('get', KEYS[2])), redis.call('pttl', KEYS[1])}
end
return 0`;

const renewScript = `
if redis.call('get', KEYS[1]) == ARGV[1] then
  return redis.call('pexpire', KEYS[1], ARGV[2])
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

/** Matches a key name that has a hash tag, such as '{orders}:1'. Redis Cluster computes the slot from the tag. */
const hashTag = /^[^{]*\{[^}]+\}/;

/** An acquired Redis lock with a fencing token and a watchdog that renews its lease. */
export class FencedLock {
  readonly key: string;
  /** The owner token (20 random bytes in hex), which is the key's value while this client holds the lock. */
  readonly token: string;
  /**
   * The fencing token, which increases with every acquisition of this key. The store must reject a write whose token is
   * lower than the highest it has seen.
   */
  readonly fence: number;
  readonly #redis: RedisScripts;
  readonly #ttl: number;
  readonly #renewUntil: number;
  readonly #lost = new AbortController();
  #validUntil: number;
  #watchdog: NodeJS.Timeout | undefined;
  /** Whether the lock has been released or lost. Once this is true, no further renewals are scheduled. */
  #ended = false;

  /** @param from the earliest possible start of the lease, in milliseconds on the `performance.now()` clock. */
  constructor(
    redis: RedisScripts,
    key: string,
    token: string,
    fence: number,
    from: number,
    options: FencedLockOptions,
  ) {
    this.key = key;
    this.token = token;
    this.fence = fence;
    this.#redis = redis;
    this.#ttl = options.ttl;
    this.#renewUntil = from + (options.maximumAge ?? Number.POSITIVE_INFINITY);
    this.#validUntil = from + options.ttl;
    this.#watch();
  }

  /**
   * The time after which the lock must be treated as lost, in milliseconds on the `performance.now()` clock. Each
   * renewal extends it.
   */
  get validUntil(): number {
    return this.#validUntil;
  }

  /**
   * A signal that aborts when the lock is lost. The holder should then stop its work. The signal can fire late, so the
   * store must still check fencing tokens to prevent stale writes.
   */
  get lost(): AbortSignal {
    return this.#lost.signal;
  }

  /**
   * Releases the lock and stops the watchdog. The watchdog stops even if the release fails.
   * @param signal cancels waiting for the response, but does not cancel the release.
   * @returns false if this client no longer held the lock, for example because the lease had expired.
   * @throws the connection's error or the signal's reason if no response arrives. If the release did not reach Redis,
   * the lock is freed when its lease expires.
   */
  async release(signal?: AbortSignal): Promise<boolean> {
    this.#end();
    return Number(await within(undefined, this.#redis.eval(releaseScript, 1, this.key, this.token), signal)) === 1;
  }

  /** Schedules the next check after a third of the lease duration, or at expiration if that is sooner. */
  #watch(): void {
    const left = this.#validUntil - performance.now();
    this.#watchdog = setTimeout(() => void this.#onWatchdog(), Math.max(0, Math.min(this.#ttl / 3, left, maxDelay)));
    this.#watchdog.unref();
  }

  async #onWatchdog(): Promise<void> {
    if (performance.now() >= this.#validUntil) return this.#lose('its lease expired');
    if (performance.now() < this.#renewUntil && !(await this.#renew()))
      return this.#lose('its key is missing or belongs to another client');
    if (!this.#ended) this.#watch();
  }

  /**
   * Tries to renew the lease. Returns false only if Redis confirms that the lock is lost. If no response arrives, the
   * current lease stays valid until it expires.
   */
  async #renew(): Promise<boolean> {
    const sent = performance.now();
    // Limit the wait, so that a missing response cannot keep the watchdog from detecting that the lease has expired.
    const request = this.#redis.eval(renewScript, 1, this.key, this.token, String(this.#ttl)).catch(() => undefined);
    const timeout = Math.max(0, Math.min(this.#ttl / 3, this.#validUntil - sent));
    const answer = Number(await Promise.race([request, pause(Math.min(timeout, maxDelay), undefined, { ref: false })]));
    if (answer === 1) this.#validUntil = Math.max(this.#validUntil, sent + this.#ttl);
    return answer !== 0;
  }

  #end(): void {
    this.#ended = true;
    clearTimeout(this.#watchdog);
  }

  #lose(why: string): void {
    if (this.#ended) return;
    this.#end();
    this.#lost.abort(new Error(`The lock ${this.key} was lost: ${why}.`));
  }
}

/**
 * Acquires a Redis lock with a fencing token, waiting until the lock is free. Connection failures are retried. If the
 * call fails, it tries to release the lock in case Redis has already granted it.
 * @param key the lock's full key name in Redis. Its token counter is stored under {@link fenceKey} and never expires.
 * @throws the signal's reason if it aborts.
 * @throws the Redis error if a retry cannot fix it, for example when the key has the wrong type.
 */
export async function acquireFencedLock(
  redis: RedisScripts,
  key: string,
  options: FencedLockOptions,
): Promise<FencedLock> {
  refuseNodeRedis(redis);
  const { ttl, retry = 50, signal } = options;
  signal?.throwIfAborted();
  const token = newToken();
  const keys = [key, fenceKey(key), ...(hasFirstCounter(redis, key) ? [`{${key}}:fence`] : [])];
  try {
    for (;;) {
      const sent = performance.now();
      let rejected: string | undefined;
      const request = redis.eval(acquireScript, keys.length, ...keys, token, String(ttl));
      // Wait for at most one lease duration. A later response could only grant a lease that has already expired.
      const answer = await within(ttl, request, signal).catch((error) => {
        // If Redis rejects the first counter, retry without it. Redis would have rejected it for release 0.3.0 too.
        if (keys.length > 2 && error instanceof Error && /CROSSSLOT|NOPERM/.test(error.message)) rejected = keys.pop();
        else unlessTransient(error);
      });
      if (rejected && !signal?.aborted) continue;
      const [fence, left = fence && ttl] = [answer ?? 0].flat().map(Number) as [number, number?];
      const validUntil = sent + left;
      if (performance.now() < validUntil) return new FencedLock(redis, key, token, fence, validUntil - ttl, options);
      await pause(retry * (0.5 + Math.random() / 2), undefined, signal ? { signal } : {});
    }
  } catch (error) {
    // An in-flight request may still acquire the lock. Send a release, which Redis will run after that request.
    redis.eval(releaseScript, 1, key, token).catch(() => {});
    throw signal?.aborted ? signal.reason : explainCrossSlot(error, key);
  }
}

/**
 * Returns the Redis key of a lock's fencing token counter. The counter is in the same cluster slot as the lock. Redis
 * Cluster hashes only the hash tag (the text in the first pair of braces) if a key has one. If a lock name contains a
 * closing brace but no hash tag, the slots differ and Redis Cluster returns a CROSSSLOT error.
 */
export function fenceKey(key: string): string {
  return hashTag.test(key) ? `${key}:fence` : `{${key}}:fence`;
}

/** Returns whether the counter had a different name in release 0.3.0, and one script can access both names. */
function hasFirstCounter(redis: object, key: string): boolean {
  const { isCluster, options } = redis as { isCluster?: boolean; options?: { keyPrefix?: string } };
  return hashTag.test(key) && (!isCluster || hashTag.test(options?.keyPrefix ?? ''));
}

function explainCrossSlot(cause: unknown, key: string): unknown {
  if (!(cause instanceof Error && cause.message.includes('CROSSSLOT'))) return cause;
  const advice = `Add a hash tag such as {orders} to the lock name ${key} or to the client's keyPrefix.`;
  return new Error(`${cause.message}. ${advice}`, { cause });
}

let unused = '';

/**
 * Returns a random owner token. Random bytes are generated in bulk, because a separate `randomBytes` call per token
 * would take longer than all the other client-side work.
 */
function newToken(): string {
  unused ||= randomBytes(20 * 100).toString('hex');
  const token = unused.slice(0, 40);
  unused = unused.slice(40);
  return token;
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
