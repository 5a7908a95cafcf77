import type { LockFactory, ZooKeeperTools } from 'distributed-lab';

/** A lock written for a different lab. It retries after any error. */
const lock: LockFactory<ZooKeeperTools> = ({ zookeeper, pause }) => ({
  async acquire(key) {
    for (;;) {
      try {
        return { token: await zookeeper.create(key, '', 'ephemeral') };
      } catch {
        await pause(20);
      }
    }
  },
  async release(key) {
    await zookeeper.delete(key);
    return true;
  },
});

export default lock;
