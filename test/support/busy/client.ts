/** Writes to Redis every 30 ms for `ttl` ms. The writes and their state changes produce 100 events per second. */
import type { LockFactory } from '../../../src/common/learner-api/api.ts';

const lock: LockFactory = ({ redis, name, pause }) => ({
  async acquire(key, ttl) {
    const end = performance.now() + ttl;
    for (let due = performance.now(); due < end; due += 30) {
      await redis.set(`${key}:${name}`, name, 'PX', 1000);
      await pause(Math.max(0, due + 30 - performance.now()));
    }
    return undefined;
  },
  async release() {
    return true;
  },
});

export default lock;
