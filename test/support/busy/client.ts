/** Writes to Redis about 33 times per second for `ttl` ms. That is 100 events per second, including state changes. */
import type { LockFactory } from '../../../src/learner-api/api.ts';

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
