import { randomUUID } from 'node:crypto';
import type { LockFactory, ZooKeeperTools } from 'distributed-lab';

const codeOf = (error: unknown): unknown => (error as { code?: unknown }).code;

const lock: LockFactory<ZooKeeperTools> = ({ zookeeper, name, pause }) => {
  let mine = '';
  /** The session that owns our node. */
  let session = '';

  /**
   * Waits for the node to be deleted. The promise rejects if the connection is lost, because the
   * session may then expire and the watch would never fire.
   */
  function gone(path: string): Promise<void> {
    return new Promise((resolve, reject) => {
      const unsubscribe = zookeeper.onState((state) => {
        if (state !== 'connected') finish(() => reject(new Error(state)));
      });
      const finish = (then: () => void): void => {
        unsubscribe();
        then();
      };
      zookeeper
        .exists(path, () => finish(resolve))
        .then(
          (stat) => stat ?? finish(resolve),
          (error) => finish(() => reject(error)),
        );
    });
  }

  /** Joins the queue and waits until our node is first. */
  async function waitForTurn(queue: string, id: string): Promise<string> {
    await zookeeper.create(queue, '', 'persistent').catch(() => {});
    for (;;) {
      const line = (await zookeeper.children(queue)).sort((a, b) => a.slice(-10).localeCompare(b.slice(-10)));
      const place = line.findIndex((node) => node.startsWith(id));
      if (place === -1) await zookeeper.create(`${queue}/${id}-`, name, 'ephemeral-sequential');
      else if (place === 0) return `${queue}/${line[0]}`;
      // Watch only the predecessor, so each node has a single watcher.
      else await gone(`${queue}/${line[place - 1]}`);
    }
  }

  return {
    async acquire(key) {
      let id = '';
      for (;;) {
        // Use a new ID per session. The old session's node may still exist but is about to expire.
        if (zookeeper.session !== session || id === '') id = randomUUID();
        session = zookeeper.session;
        try {
          mine = await waitForTurn(key, id);
          if (zookeeper.session === session) return { token: mine };
        } catch {
          // Retry after a network error. If our node was created, we will find it by its ID.
          await pause(50);
        }
      }
    },

    async release() {
      // Retry until ZooKeeper responds. A leftover node blocks the queue until our session ends.
      for (let tries = 1; zookeeper.session === session && zookeeper.state !== 'lost'; tries++) {
        try {
          await zookeeper.delete(mine);
          return true;
        } catch (error) {
          // NoNode on a retry means that an earlier delete succeeded but its response was lost.
          if (codeOf(error) === 'NoNode') return tries > 1;
          await pause(50);
        }
      }
      return false;
    },
  };
};

export default lock;
