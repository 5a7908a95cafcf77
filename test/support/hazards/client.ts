/** A client that simulates hostile or broken code. The key passed to `acquire` selects its behavior. */
import { constants, setPriority } from 'node:os';
import type { RedisTools, WritingLockFactory } from '../../../src/common/learner-api/api.ts';

const lock: WritingLockFactory<RedisTools> = ({ redis, name }) => ({
  async acquire(key, ttl) {
    if (key === 'endless-loop') {
      // Lower the priority so that the loop does not starve other tests.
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
