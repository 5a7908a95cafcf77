/** Adapts `patterns/redis-queue-lock.ts` to this lab's client interface. */
import type { LockFactory } from 'distributed-lab';
import { type QueueLock, QueueLocks } from '../../patterns/redis-queue-lock.ts';

const lock: LockFactory = ({ redis }) => {
  const locks = new QueueLocks(redis, redis.duplicate());
  const held = new Map<string, QueueLock>();
  return {
    async acquire(key, ttl) {
      const won = await locks.acquire(key, { ttl });
      held.set(key, won);
      return won;
    },

    async release(key) {
      const won = held.get(key);
      held.delete(key);
      return won !== undefined && locks.release(won);
    },
  };
};

export default lock;
