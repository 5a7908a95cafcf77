/**
 * A lock on one Redis for work that writes: each grant has a fencing token, a watchdog keeps the lease alive while the
 * work goes on, and a holder that has lost the lock is told.
 *
 * Sources: fencing tokens, Martin Kleppmann, "How to do distributed locking",
 * https://martin.kleppmann.com/2016/02/08/how-to-do-distributed-locking.html; the watchdog, Redisson,
 * https://redisson.pro/docs/data-and-services/locks-and-synchronizers/; the lock itself as in `redis-lock.ts`.
 *
 * What it promises: until `validUntil` no other client of this Redis holds the same key, and tokens of one key grow with each
 * grant, so a store that remembers the highest it has seen can refuse whoever comes late (`fenced-write.ts`).
 *
 * Under which conditions: that Redis neither loses data nor is failed over nor evicts the keys; tokens begin anew when it does
 * (`store-issued-fence.ts` has some that do not). The clocks of both machines run at the same speed.
 *
 * Where it is not enough: a frozen holder's watchdog is frozen as well, and a holder may be told late that it has lost; only
 * the store can keep its writes out.
 *
 * Upgrades: an early version (70e1d91) counted in `{key}:fence` even when the key had a hash tag. For such keys, each grant
 * continues from the higher of the two counters and updates both, so old and new processes can run together.
 */
import { randomBytes } from 'node:crypto';
import { setTimeout as pause } from 'node:timers/promises';

/** The command of Redis that the lock needs; a connection of ioredis has it, to one Redis or to a cluster. */
export interface RedisScripts {
  eval(script: string, keys: number, ...args: string[]): Promise<unknown>;
}

export interface FencedLockOptions {
  /** Length of the lease, whole ms; renewed at a third of it while the lock is held. */
  readonly ttl: number;
  /** Longest pause between two tries while somebody else holds the lock, ms; each is random between half of it and all. */
  readonly retry?: number;
  /** The watchdog does not renew a lock that was held for so long, ms: work that hangs must not keep it for ever. */
  readonly maximumAge?: number;
  /** Gives up the wait, also for an answer. */
  readonly signal?: AbortSignal;
}

// Takes the lock and counts, in one step: the token. A client that finds its own value was granted the lock before and did not
// hear of it; nobody can have been granted it after that: the token, and for how long it is still ours, ms. 0: it is another's.
// KEYS[3], if given, is the legacy counter. A value there that is not an integer is left unchanged.
const acquireScript = `
if redis.call('set', KEYS[1], ARGV[1], 'NX', 'PX', ARGV[2]) then
  local fence = redis.call('incr', KEYS[2])
  local legacy = KEYS[3] and redis.pcall('incr', KEYS[3])
  if type(legacy) == 'number' and legacy ~= fence then
    fence = math.max(fence, legacy)
    local digits = string.format('%.0f', fence)
    redis.call('set', KEYS[2], digits)
    redis.call('set', KEYS[3], digits)
  end
  return fence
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

/** What Redis answers while it starts, fails over or is too busy; its other errors do not pass. */
const passing = /LOADING|READONLY|MASTERDOWN|CLUSTERDOWN|TRYAGAIN|BUSY|MISCONF|NOREPLICAS|OOM/;

/** The longest delay that `setTimeout` supports, in ms. A longer one fires immediately. */
const maxDelay = 2 ** 31 - 1;

/** Matches a name with a hash tag: the text in its first braces, from which Redis Cluster computes the slot. */
const hashTag = /^[^{]*\{[^}]+\}/;

/** A lock that was won. */
export class FencedLock {
  readonly key: string;
  /** 20 random bytes in hex: the key's value while the lock is ours. */
  readonly token: string;
  /** Higher than that of every grant of this key before. The store must refuse a write with a lower one. */
  readonly fence: number;
  readonly #redis: RedisScripts;
  readonly #ttl: number;
  readonly #renewUntil: number;
  readonly #lost = new AbortController();
  #validUntil: number;
  #watchdog: NodeJS.Timeout | undefined;
  /** Given back or lost: a renewal that is under way is the last. */
  #ended = false;

  /** @param from when its lease began at the earliest, on the clock of `performance.now()`, ms */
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

  /** Until when the lock is ours at the latest, on the clock of `performance.now()`, ms; grows as it is renewed. */
  get validUntil(): number {
    return this.#validUntil;
  }

  /** Aborted when the lock is lost: stop the work. It may come late; writes are kept out by the fence alone. */
  get lost(): AbortSignal {
    return this.#lost.signal;
  }

  /**
   * Gives the lock up, and ends the watchdog whatever becomes of it.
   * @param signal ends the wait for an answer
   * @returns false when it was not ours any more
   * @throws the error of the connection, or the signal's reason; the lock is then free at `validUntil` at the latest
   */
  async release(signal?: AbortSignal): Promise<boolean> {
    this.#end();
    return Number(await within(undefined, this.#redis.eval(releaseScript, 1, this.key, this.token), signal)) === 1;
  }

  /** Looks again at a third of the lease, or at its end if that is sooner. */
  #watch(): void {
    const left = this.#validUntil - performance.now();
    this.#watchdog = setTimeout(() => void this.#look(), Math.max(0, Math.min(this.#ttl / 3, left, maxDelay)));
    this.#watchdog.unref();
  }

  async #look(): Promise<void> {
    if (performance.now() >= this.#validUntil) return this.#lose('its lease has run out');
    if (performance.now() < this.#renewUntil && !(await this.#renew()))
      return this.#lose('Redis has given it to nobody or another');
    if (!this.#ended) this.#watch();
  }

  /** Whether it may still be ours: a renewal without an answer says nothing, the end of the lease will. */
  async #renew(): Promise<boolean> {
    const sent = performance.now();
    // A reply that does not come must not keep the watchdog from the end of the lease.
    const asked = this.#redis.eval(renewScript, 1, this.key, this.token, String(this.#ttl)).catch(() => undefined);
    const patience = Math.max(0, Math.min(this.#ttl / 3, this.#validUntil - sent));
    const answer = Number(await Promise.race([asked, pause(Math.min(patience, maxDelay), undefined, { ref: false })]));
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
    this.#lost.abort(new Error(`The lock ${this.key} is lost: ${why}.`));
  }
}

/**
 * Waits for the lock `key`, its whole name in Redis; its fencing tokens are counted in {@link fenceKey}, which stays.
 * Connections that fail are outlived.
 * @throws the signal's reason when the wait is given up, and nothing of the lock stays in a Redis that can be reached; an error
 *   that Redis answers and will answer again, as for a key of another type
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
  const keys = [key, fenceKey(key), ...(hasLegacyNames(redis, key) ? [`{${key}}:fence`] : [])];
  try {
    for (;;) {
      const sent = performance.now();
      let rejected: string | undefined;
      const asked = redis.eval(acquireScript, keys.length, ...keys, token, String(ttl));
      // An answer that takes as long as the lease is worth nothing.
      const answer = await within(ttl, asked, signal).catch((error) => {
        // If the server rejects the legacy name, the early version could not use it either.
        if (keys.length > 2 && error instanceof Error && /CROSSSLOT|NOPERM/.test(error.message)) rejected = keys.pop();
        else unlessPassing(error);
      });
      if (rejected && !signal?.aborted) continue;
      const [fence, left = fence && ttl] = [answer ?? 0].flat().map(Number) as [number, number?];
      const validUntil = sent + left;
      if (performance.now() < validUntil) return new FencedLock(redis, key, token, fence, validUntil - ttl, options);
      await pause(retry * (0.5 + Math.random() / 2), undefined, signal ? { signal } : {});
    }
  } catch (error) {
    // A request that is still under way may be granted: this one comes after it.
    redis.eval(releaseScript, 1, key, token).catch(() => {});
    throw signal?.aborted ? signal.reason : explainCrossSlot(error, key);
  }
}

/**
 * Where the tokens of a key are counted: on the same node of a Redis Cluster, which goes by what stands in the first braces, or
 * by the whole name where there are none. A name with a closing brace and no such pair has no neighbour there, and Redis says so.
 */
export function fenceKey(key: string): string {
  return hashTag.test(key) ? `${key}:fence` : `{${key}}:fence`;
}

/** Whether the legacy names of `key` differ from the current ones and can be in the same cluster slot. */
function hasLegacyNames(redis: object, key: string): boolean {
  const { isCluster, options } = redis as { isCluster?: boolean; options?: { keyPrefix?: string } };
  return hashTag.test(key) && (!isCluster || hashTag.test(options?.keyPrefix ?? ''));
}

function explainCrossSlot(cause: unknown, key: string): unknown {
  if (!(cause instanceof Error && cause.message.includes('CROSSSLOT'))) return cause;
  const advice = `Add a hash tag such as {orders} to the lock name ${key} or to the client's keyPrefix.`;
  return new Error(`${cause.message}. ${advice}`, { cause });
}

let unused = '';

/** Asking the system for random bytes takes longer than all else that is done here, so it is asked for many at once. */
function newToken(): string {
  unused ||= randomBytes(20 * 100).toString('hex');
  const token = unused.slice(0, 40);
  unused = unused.slice(40);
  return token;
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
