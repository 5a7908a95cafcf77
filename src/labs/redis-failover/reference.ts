/** Adapts `patterns/store-issued-fence.ts` and `patterns/fenced-write.ts` to this lab's client interface. */
import type { WritingLockFactory } from 'distributed-lab';
import { writeFenced } from '../../patterns/fenced-write.ts';
import {
  acquireStoreFencedLock,
  releaseStoreFencedLock,
  type StoreFencedLock,
} from '../../patterns/store-issued-fence.ts';

const lock: WritingLockFactory = ({ redis, postgres }) => {
  let held: StoreFencedLock | undefined;
  return {
    async acquire(key, ttl) {
      held = await acquireStoreFencedLock(redis, postgres, key, { ttl });
      return held;
    },

    async write(key, value) {
      return held !== undefined && writeFenced(postgres, key, value, held.fence);
    },

    async release() {
      return held !== undefined && releaseStoreFencedLock(redis, held);
    },
  };
};

export default lock;
