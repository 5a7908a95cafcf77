/** Adapts `patterns/redis-fenced-lock.ts` and `patterns/fenced-write.ts` to this lab's client interface. */
import type { WritingLockFactory } from 'distributed-lab';
import { writeFenced } from '../../patterns/fenced-write.ts';
import { acquireFencedLock, type FencedLock } from '../../patterns/redis-fenced-lock.ts';

const lock: WritingLockFactory = ({ redis, postgres }) => {
  let held: FencedLock | undefined;
  return {
    async acquire(key, ttl) {
      held = await acquireFencedLock(redis, key, { ttl });
      const { token, fence, validUntil, lost } = held;
      return { token, fence, validUntil, lost };
    },

    // Let the store reject late writes. Checking the client's clock is not reliable.
    async write(key, value) {
      return held !== undefined && writeFenced(postgres, key, value, held.fence);
    },

    async release() {
      return (await held?.release()) ?? false;
    },
  };
};

export default lock;
