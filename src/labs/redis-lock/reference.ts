/** Adapts `patterns/redis-lock.ts` to this lab's client interface. */
import type { LockFactory } from 'distributed-lab';
import { acquireRedisLock, type Lease, releaseRedisLock } from '../../patterns/redis-lock.ts';

const lock: LockFactory = ({ redis }) => {
  const leases = new Map<string, Lease>();
  return {
    async acquire(key, ttl) {
      const lease = await acquireRedisLock(redis, key, { ttl });
      leases.set(key, lease);
      return lease;
    },

    async release(key) {
      const lease = leases.get(key);
      leases.delete(key);
      return lease !== undefined && releaseRedisLock(redis, lease);
    },
  };
};

export default lock;
