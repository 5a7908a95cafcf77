/** Adapts `patterns/redlock.ts` to this lab's client interface. */
import type { LockFactory, RedisMastersTools } from 'distributed-lab';
import { acquireRedlock, type Redlock, RedlockRefused } from '../../patterns/redlock.ts';

const lock: LockFactory<RedisMastersTools> = ({ masters, refusal }) => {
  const locks = new Map<string, Redlock>();
  return {
    async acquire(key, ttl) {
      try {
        const lock = await acquireRedlock(masters, key, { ttl, nodeLimit: ttl / 5 });
        locks.set(key, lock);
        return lock;
      } catch (error) {
        throw error instanceof RedlockRefused ? refusal(error.message) : error;
      }
    },

    async release(key) {
      const lock = locks.get(key);
      locks.delete(key);
      return (await lock?.release()) ?? false;
    },
  };
};

export default lock;
