/** Adapts `patterns/zookeeper-lock.ts` and `patterns/fenced-write.ts` to this lab's client interface. */
import type { PostgresTools, WritingLockFactory, ZooKeeperTools } from 'distributed-lab';
import { writeFenced } from '../../patterns/fenced-write.ts';
import { acquireZooKeeperLock, type ZooKeeperLock } from '../../patterns/zookeeper-lock.ts';

const lock: WritingLockFactory<ZooKeeperTools & PostgresTools> = ({ zookeeper, postgres, name }) => {
  let held: ZooKeeperLock | undefined;
  let fence = 0n;
  return {
    async acquire(key) {
      held = await acquireZooKeeperLock(zookeeper, key, { data: name });
      fence = await held.fence();
      // Stop working as soon as the session is suspended, even though this client may still hold the lock.
      const stop = new AbortController();
      const unsubscribe = zookeeper.onState(() => {
        stop.abort();
        unsubscribe();
      });
      return { token: held.node, fence, lost: stop.signal };
    },

    async write(key, value) {
      if (!(held?.held || (await held?.confirm()))) return false;
      return writeFenced(postgres, key.slice(1), value, fence);
    },

    async release() {
      return (await held?.release()) ?? false;
    },
  };
};

export default lock;
