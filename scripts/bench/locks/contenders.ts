/**
 * The single-server Redis locks to compare: the built-in patterns and third-party alternatives. The libraries keep
 * their default retry intervals.
 */
import { randomBytes } from 'node:crypto';
import { Redis } from 'ioredis';
import { Mutex } from 'redis-semaphore';
import RedlockFour from 'redlock-4';
import RedlockFive from 'redlock-5';
import { createLock, IoredisAdapter } from 'redlock-universal';
import { acquireFencedLock } from '../../../src/patterns/redis-fenced-lock.ts';
import { acquireRedisLock, releaseRedisLock } from '../../../src/patterns/redis-lock.ts';
import { QueueLocks } from '../../../src/patterns/redis-queue-lock.ts';
import type { Endpoint } from '../../../src/servers/core/admin.ts';

export const key = 'lock:bench';
/** Lease duration in milliseconds. */
export const ttl = 10_000;

/** Waits for the lock and returns a function that releases it. */
export type Acquire = () => Promise<() => Promise<unknown>>;

export interface Contender {
  readonly name: string;
  /**
   * The commands that this lock's clients send, as named in Redis's statistics. Commands called by scripts are not
   * counted.
   */
  readonly commands: readonly string[];
  /** Sets up the lock for one process, using that process's connection. */
  open(redis: Redis): Promise<Acquire> | Acquire;
}

export const compareAndDelete = `
if redis.call('get', KEYS[1]) == ARGV[1] then
  return redis.call('del', KEYS[1])
end
return 0`;

/** The baseline: two round trips and no other logic. It does not wait if the lock is held. */
export const raw: Contender = {
  name: 'SET NX PX + EVALSHA',
  commands: ['set', 'evalsha'],
  async open(redis) {
    const sha = String(await redis.script('LOAD', compareAndDelete));
    return async () => {
      const token = randomBytes(20).toString('hex');
      await redis.set(key, token, 'PX', ttl, 'NX');
      return () => redis.evalsha(sha, 1, key, token);
    };
  },
};

const setAndCount = `
if redis.call('set', KEYS[1], ARGV[1], 'NX', 'PX', ARGV[2]) then
  return redis.call('incr', KEYS[2])
end
return 0`;

/** The baseline for locks with fencing tokens, which must set the key and increment a counter atomically. */
export const rawFenced: Contender = {
  name: 'SET and INCR in a script + EVALSHA',
  commands: ['evalsha'],
  async open(redis) {
    const acquireSha = String(await redis.script('LOAD', setAndCount));
    const releaseSha = String(await redis.script('LOAD', compareAndDelete));
    return async () => {
      const token = randomBytes(20).toString('hex');
      await redis.evalsha(acquireSha, 2, key, `{${key}}:fence`, token, ttl);
      return () => redis.evalsha(releaseSha, 1, key, token);
    };
  },
};

export function redlockFour(masters: readonly Redis[], retryCount: number): Acquire {
  const locks = new RedlockFour(masters, { retryCount });
  return async () => {
    const lock = await locks.lock(key, ttl);
    return () => lock.unlock();
  };
}

export function redlockFive(masters: readonly Redis[], retryCount: number): Acquire {
  const locks = new RedlockFive(masters, { retryCount });
  return async () => {
    const lock = await locks.acquire([key], ttl);
    return () => lock.release();
  };
}

export const contenders: readonly Contender[] = [
  {
    name: 'redis-queue-lock',
    commands: ['evalsha', 'eval'],
    open(redis) {
      const locks = new QueueLocks(redis, redis.duplicate());
      return async () => {
        const lock = await locks.acquire(key, { ttl });
        return () => locks.release(lock);
      };
    },
  },
  {
    name: 'redis-lock',
    commands: ['set', 'eval'],
    open: (redis) => async () => {
      const lease = await acquireRedisLock(redis, key, { ttl });
      return () => releaseRedisLock(redis, lease);
    },
  },
  {
    name: 'redis-fenced-lock',
    commands: ['eval'],
    open: (redis) => async () => {
      const lock = await acquireFencedLock(redis, key, { ttl });
      return () => lock.release();
    },
  },
  {
    name: 'redlock 4.2',
    commands: ['evalsha', 'eval'],
    open: (redis) => redlockFour([redis], -1),
  },
  {
    name: 'redlock 5 beta',
    commands: ['evalsha', 'eval'],
    open: (redis) => redlockFive([redis], -1),
  },
  {
    name: 'redis-semaphore',
    commands: ['set', 'evalsha', 'eval'],
    open: (redis) => async () => {
      const lock = new Mutex(redis, key, { lockTimeout: ttl, acquireTimeout: Number.POSITIVE_INFINITY });
      await lock.acquire();
      return () => lock.release();
    },
  },
  {
    name: 'redlock-universal',
    commands: ['set', 'evalsha', 'eval'],
    open(redis) {
      const adapter = new IoredisAdapter(redis);
      const lock = createLock({ adapter, key, ttl, performance: 'lean', retryAttempts: 1_000_000 });
      return async () => {
        const handle = await lock.acquire();
        return () => lock.release(handle);
      };
    },
  },
];

/** Opens a connection with ioredis's default options. Every contender connects this way. */
export async function connect({ host, port, password }: Endpoint): Promise<Redis> {
  const redis = new Redis({ host, port, password, lazyConnect: true });
  redis.on('error', () => {});
  await redis.connect();
  return redis;
}
