import type { LockFactory, ZooKeeperTools } from 'distributed-lab';

/** A single-node lock. The client that creates the node holds the lock, and all the others watch that node. */
const lock: LockFactory<ZooKeeperTools> = ({ zookeeper, name, pause }) => {
  /** Resolves when the node is gone. */
  function gone(path: string): Promise<void> {
    return new Promise((resolve, reject) => {
      const look = zookeeper.exists(path, () => resolve());
      look.then((stat) => stat ?? resolve(), reject);
    });
  }

  return {
    async acquire(key) {
      for (;;) {
        try {
          await zookeeper.create(key, name, 'ephemeral');
          return undefined;
        } catch (error) {
          if ((error as { code?: string }).code === 'NodeExists') await gone(key);
          else await pause(50);
        }
      }
    },

    async release(key) {
      await zookeeper.delete(key);
      return true;
    },
  };
};

export default lock;
