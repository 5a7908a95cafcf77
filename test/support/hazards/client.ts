/** A client that does what hostile or broken code does, by the key that it is asked to acquire. */
import { constants, setPriority } from 'node:os';
import type { RedisTools, WritingLockFactory } from '../../../src/learner-api/api.ts';

const lock: WritingLockFactory<RedisTools> = ({ redis, name }) => ({
  async acquire(key, ttl) {
    if (key === 'endless-loop') {
      // It has what time the other tests leave.
      setPriority(constants.priority.PRIORITY_LOW);
      for (;;);
    }
    await redis.set(`${key}:${name}`, name, 'PX', ttl);
    return undefined;
  },
  async write() {
    return true;
  },
  async release() {
    return true;
  },
});

export default lock;
