import type { LockFactory } from 'distributed-lab';

/** A common first attempt: SET NX with an expiration to acquire the lock, and DEL to release it. */
const lock: LockFactory = ({ redis, name, pause }) => ({
  async acquire(key, ttl) {
    for (;;) {
      try {
        if ((await redis.set(key, name, 'PX', ttl, 'NX')) === 'OK') return;
      } catch {
        // Retry after a network error.
      }
      await pause(50);
    }
  },

  async release(key) {
    await redis.del(key);
    return true;
  },
});

export default lock;
