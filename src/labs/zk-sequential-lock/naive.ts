import type { LockFactory, ZooKeeperTools } from 'distributed-lab';

/** A common first attempt: watch the preceding node, and assume we hold the lock once that node is deleted. */
const lock: LockFactory<ZooKeeperTools> = ({ zookeeper, name, pause }) => {
  let mine = '';

  /** Joins the queue, retrying after network errors. */
  async function joinQueue(queue: string): Promise<string> {
    for (;;) {
      try {
        await zookeeper.create(queue, '', 'persistent').catch(() => {});
        return await zookeeper.create(`${queue}/lock-`, name, 'ephemeral-sequential');
      } catch {
        await pause(50);
      }
    }
  }

  /** Resolves when the node is gone. */
  function gone(path: string): Promise<void> {
    return new Promise((resolve, reject) => {
      const look = zookeeper.exists(path, () => resolve());
      look.then((stat) => stat ?? resolve(), reject);
    });
  }

  return {
    async acquire(key) {
      mine = await joinQueue(key);
      const names = (await zookeeper.children(key)).sort();
      const before = names[names.indexOf(mine.slice(key.length + 1)) - 1];
      if (before) await gone(`${key}/${before}`);
      return { token: mine };
    },

    async release() {
      await zookeeper.delete(mine);
      return true;
    },
  };
};

export default lock;
