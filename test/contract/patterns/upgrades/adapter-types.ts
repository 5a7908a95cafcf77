/** Adapters that compiled against earlier releases. `adapter-types.test.ts` fails if one of them no longer does. */
import type { Redis } from 'ioredis';
import type { RedisCommands as LockCommands } from '../../../../src/patterns/redis-lock.ts';
import type { RedisCommands as FenceCommands } from '../../../../src/patterns/store-issued-fence.ts';

/** 70e1d91 required all three methods. */
export const objectLiterals = (redis: Redis): [LockCommands, FenceCommands] => [
  { get: (key) => redis.get(key), set: (...args) => redis.set(...args), eval: (...args) => redis.eval(...args) },
  { get: (key) => redis.get(key), set: (...args) => redis.set(...args), eval: (...args) => redis.eval(...args) },
];

/** a46d6ca0 did not declare the unused method, so a wrapper could give it any signature. */
export const cacheWrappers = (
  parsing: Pick<Redis, 'set' | 'eval'> & { get(key: string): Promise<object> },
  expiring: Pick<Redis, 'get' | 'eval'> & { set(key: string, value: string, seconds: number): Promise<void> },
): [LockCommands, FenceCommands] => [parsing, expiring];
