/** Adapts `patterns/zookeeper-lock.ts` to this lab's client interface. The lock uses a session instead of a lease. */
import type { LockFactory, ZooKeeperTools } from 'distributed-lab';
import { acquireZooKeeperLock, type ZooKeeperLock } from '../../patterns/zookeeper-lock.ts';

const lock: LockFactory<ZooKeeperTools> = ({ zookeeper, name }) => {
  const held = new Map<string, ZooKeeperLock>();
  return {
    async acquire(key) {
      const won = await acquireZooKeeperLock(zookeeper, key, { data: name });
      held.set(key, won);
      return { token: won.node, lost: won.lost };
    },

    async release(key) {
      const won = held.get(key);
      held.delete(key);
      return (await won?.release()) ?? false;
    },
  };
};

export default lock;
