/** Uses `patterns/redis-fenced-lock.ts` for its watchdog, but never sends the fencing token to the store. */
import type { WritingLockFactory } from 'distributed-lab';
import { acquireFencedLock, type FencedLock } from '../../patterns/redis-fenced-lock.ts';

const lock: WritingLockFactory = ({ redis, postgres }) => {
  let held: FencedLock | undefined;
  return {
    async acquire(key, ttl) {
      held = await acquireFencedLock(redis, key, { ttl });
      return { token: held.token, validUntil: held.validUntil, lost: held.lost };
    },

    async write(key, value) {
      // Check the lease first. This check cannot stop a write that is already in flight.
      if (!held || held.lost.aborted || performance.now() >= held.validUntil) return false;
      await postgres.query('UPDATE orders SET status = $2 WHERE id = $1', [key, value]);
      return true;
    },

    async release() {
      return (await held?.release()) ?? false;
    },
  };
};

export default lock;
