/**
 * A lock on one Redis: `SET key token NX PX`, released by compare-and-delete.
 *
 * Source: "Distributed Locks with Redis", the section on a single instance, https://redis.io/docs/latest/develop/clients/patterns/distributed-locks/
 *
 * What it promises: until `Lease.validUntil`, no other client of this Redis holds the same key. A request whose answer is lost
 * costs no lease, whether the connection sends it again by itself (ioredis does, unless told otherwise) or not: every try
 * after the first sets the key or finds it set by the same client, in one step.
 *
 * Under which conditions: that Redis neither loses data nor is failed over nor evicts the key, nobody else writes it, and the
 * clocks of both machines run at the same speed. In a Redis Cluster that is the node which has the key.
 *
 * Where it is not enough: a process that is frozen past its lease and then writes, writes beside the next holder; only a
 * fencing token at the store prevents that (`redis-fenced-lock.ts`).
 */
import { randomBytes } from 'node:crypto';
import { setTimeout as pause } from 'node:timers/promises';

/** The commands of Redis that the lock needs; a connection of ioredis has them, to one Redis or to a cluster. */
export interface RedisCommands {
  set(key: string, value: string, px: 'PX', milliseconds: number, nx: 'NX'): Promise<'OK' | null>;
  eval(script: string, keys: number, ...args: string[]): Promise<unknown>;
  /** Not used. Declared so that adapters written for earlier versions still compile. */
  get?: ((key: string) => Promise<string | null>) | object;
}

export interface RedisLockOptions {
  /** Length of the lease, whole ms: how long a crashed holder keeps the others out. */
  readonly ttl: number;
  /** Longest pause between two tries while somebody else holds the lock, ms; each pause is random between half of it and all. */
  readonly retry?: number;
  /** Gives up the wait, also for an answer. */
  readonly signal?: AbortSignal;
}

/** A lock that was won. */
export interface Lease {
  readonly key: string;
  /** 20 random bytes in hex: the key's value while the lock is ours. */
  readonly token: string;
  /** Until when it is ours at the latest, on the clock of `performance.now()`, ms. */
  readonly validUntil: number;
}

// For how long the lock is ours, ms; 0: it is another's. It may be ours already, by a request whose answer was lost.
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

/** What Redis answers while it starts, fails over or is too busy; its other errors do not pass. */
const passing = /LOADING|READONLY|MASTERDOWN|CLUSTERDOWN|TRYAGAIN|BUSY|MISCONF|NOREPLICAS|OOM/;

/** The longest delay that `setTimeout` supports, in ms. A longer one fires immediately. */
const maxDelay = 2 ** 31 - 1;

/**
 * Waits for the lock `key`, its whole name in Redis. Connections that fail are outlived.
 *
 * The lease is counted on the monotonic clock from before the request was sent, since Redis has counted what is left of it
 * at some time after that.
 *
 * @throws the signal's reason when the wait is given up, and nothing of it stays in a Redis that can be reached; an error that
 *   Redis answers and will answer again, as for a key of another type
 */
export async function acquireRedisLock(redis: RedisCommands, key: string, options: RedisLockOptions): Promise<Lease> {
  refuseNodeRedis(redis);
  const { ttl, retry = 50, signal } = options;
  signal?.throwIfAborted();
  const token = randomBytes(20).toString('hex');
  try {
    for (let first = true; ; first = false) {
      const sent = performance.now();
      const asked = first
        ? redis.set(key, token, 'PX', ttl, 'NX').then((answer) => (answer === 'OK' ? ttl : 0))
        : redis.eval(retryScript, 1, key, token, String(ttl));
      // An answer that takes as long as the lease is worth nothing.
      const left = await within(ttl, asked, signal).catch(unlessPassing);
      const validUntil = sent + Number(left ?? 0);
      if (performance.now() < validUntil) return { key, token, validUntil };
      await pause(retry * (0.5 + Math.random() / 2), undefined, signal ? { signal } : {});
    }
  } catch (error) {
    // A request that is still under way may be granted: this one comes after it.
    redis.eval(releaseScript, 1, key, token).catch(() => {});
    throw signal?.aborted ? signal.reason : error;
  }
}

/**
 * Gives the lock up.
 * @param signal ends the wait for an answer
 * @returns false when it was not ours any more: its lease had run out, and somebody else may hold it
 * @throws the error of the connection, or the signal's reason; the lock is then free at `validUntil` at the latest
 */
export async function releaseRedisLock(redis: RedisCommands, lease: Lease, signal?: AbortSignal): Promise<boolean> {
  refuseNodeRedis(redis);
  const asked = redis.eval(releaseScript, 1, lease.key, lease.token);
  return Number(await within(undefined, asked, signal)) === 1;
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
