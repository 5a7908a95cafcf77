/** Adapters written for earlier releases. `adapter-types.test.ts` checks that these adapters still compile. */
import type { Redis } from 'ioredis';
import type { RedisCommands as LockCommands } from '../../../../src/patterns/redis-lock.ts';
import type { RedisCommands as FenceCommands } from '../../../../src/patterns/store-issued-fence.ts';

/** Release 70e1d91 required adapters to implement `get`, `set` and `eval`. */
export const objectLiterals = (redis: Redis): [LockCommands, FenceCommands] => [
  { get: (key) => redis.get(key), set: (...args) => redis.set(...args), eval: (...args) => redis.eval(...args) },
  { get: (key) => redis.get(key), set: (...args) => redis.set(...args), eval: (...args) => redis.eval(...args) },
];

/**
 * In release a46d6ca0, `LockCommands` did not declare `get`, and `FenceCommands` did not declare `set`. A wrapper could
 * therefore define those methods with any signature.
 */
export const cacheWrappers = (
  parsing: Pick<Redis, 'set' | 'eval'> & { get(key: string): Promise<object> },
  expiring: Pick<Redis, 'get' | 'eval'> & { set(key: string, value: string, seconds: number): Promise<void> },
): [LockCommands, FenceCommands] => [parsing, expiring];
