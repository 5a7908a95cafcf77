/** Adapts `patterns/zookeeper-lock.ts` to this lab's client interface. */
import type { LockFactory, ZooKeeperTools } from 'distributed-lab';
import { acquireZooKeeperLock, type ZooKeeperLock } from '../../patterns/zookeeper-lock.ts';

const lock: LockFactory<ZooKeeperTools> = ({ zookeeper, name }) => {
  const held = new Map<string, ZooKeeperLock>();
  return {
    async acquire(key) {
      const lock = await acquireZooKeeperLock(zookeeper, key, { data: name });
      held.set(key, lock);
      return { token: lock.node };
    },

    async release(key) {
      const lock = held.get(key);
      held.delete(key);
      return (await lock?.release()) ?? false;
    },
  };
};

export default lock;
