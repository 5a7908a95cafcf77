/**
 * A common interface to every version of the Redis locks. Unless the caller passes an abort signal, the adapters use
 * only the API that release 70e1d91 supports.
 */
import type * as Fenced from '../../../src/patterns/redis-fenced-lock.ts';
import type * as Simple from '../../../src/patterns/redis-lock.ts';
import type * as Queue from '../../../src/patterns/redis-queue-lock.ts';
import type * as Redlock from '../../../src/patterns/redlock.ts';
import type * as StoreIssued from '../../../src/patterns/store-issued-fence.ts';
import { type Release, releasedPattern } from '../../support/patterns/released-patterns.ts';
import type { AnyRedis } from './control-connections.ts';

export type Version = Release | 'current';

export function patternOf<Module>(version: Version, name: string): Promise<Module> {
  return version === 'current' ? import(`../../../src/patterns/${name}.ts`) : releasedPattern(version, name);
}

export const lockNames = [
  'redis-lock',
  'redis-fenced-lock',
  'redis-queue-lock',
  'redlock',
  'store-issued-fence',
] as const;
export type LockName = (typeof lockNames)[number];

export interface HeldLock {
  readonly token: string;
  readonly fence?: number;
  readonly validUntil: number;
  release(signal?: AbortSignal): Promise<boolean>;
}

export type Acquire = (key: string, options?: Partial<Fenced.FencedLockOptions>) => Promise<HeldLock>;

/**
 * Lease duration in milliseconds. The lease outlasts every test, so a test cannot pass merely because a lease expired.
 */
const ttl = 600_000;

/** @param sql required for `store-issued-fence` */
export async function lockOf(
  version: Version,
  name: LockName,
  connect: () => AnyRedis,
  sql?: StoreIssued.Sql,
): Promise<Acquire> {
  const pattern = await patternOf<typeof Simple & typeof Fenced & typeof Queue & typeof Redlock & typeof StoreIssued>(
    version,
    name,
  );
  const redis = connect();
  switch (name) {
    case 'redis-lock':
      return async (key, options) => {
        const lock = await pattern.acquireRedisLock(redis, key, { ttl, ...options });
        return { ...lock, release: (signal) => pattern.releaseRedisLock(redis, lock, signal) };
      };
    case 'redis-fenced-lock':
      return (key, options) => pattern.acquireFencedLock(redis, key, { ttl, ...options });
    case 'redlock':
      return (key, options) => pattern.acquireRedlock([redis], key, { ttl, nodeLimit: ttl, ...options });
    case 'store-issued-fence':
      return async (key, options) => {
        const lock = await pattern.acquireStoreFencedLock(redis, sql as StoreIssued.Sql, key, { ttl, ...options });
        return { ...lock, release: (signal) => pattern.releaseStoreFencedLock(redis, lock, signal) };
      };
    case 'redis-queue-lock': {
      const subscriber = connect();
      const locks = new pattern.QueueLocks(redis, subscriber);
      // Redis responds in order, so when this call returns, the subscription made by the constructor is also active.
      await subscriber.subscribe('ready');
      return async (key, options) => {
        const lock = await locks.acquire(key, { ttl, ...options });
        return { ...lock, release: (signal) => locks.release(lock, signal) };
      };
    }
  }
}
