import { randomUUID } from 'node:crypto';
import type { LockFactory, ZooKeeperTools } from 'distributed-lab';

const lock: LockFactory<ZooKeeperTools> = ({ zookeeper, name, pause }) => {
  /** Our node for each lock, and the session that owns the node. */
  const held = new Map<string, { readonly mine: string; readonly session: string }>();

  /** Lists the queue by sequence number. Sorting whole names would sort by their random prefix. */
  async function inLine(queue: string): Promise<string[]> {
    const names = await zookeeper.children(queue);
    return names.sort((a, b) => a.slice(-10).localeCompare(b.slice(-10)));
  }

  /** Joins the queue, reusing our node if an earlier create succeeded but its response was lost. */
  async function joinQueue(queue: string, guid: string): Promise<string> {
    await zookeeper.create(queue, '', 'persistent').catch((error) => {
      if (error.code !== 'NodeExists') throw error;
    });
    const there = (await inLine(queue)).find((node) => node.startsWith(guid));
    if (there) return `${queue}/${there}`;
    return zookeeper.create(`${queue}/${guid}-`, name, 'ephemeral-sequential');
  }

  /** Resolves when the node is gone. */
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

  /** Waits until the node whose name starts with `guid` is first in the queue. */
  async function waitForTurn(queue: string, guid: string): Promise<string> {
    const mine = await joinQueue(queue, guid);
    for (;;) {
      const line = await inLine(queue);
      const place = line.indexOf(mine.slice(queue.length + 1));
      // Our session expired and our node was deleted, so rejoin at the end of the queue.
      if (place === -1) return waitForTurn(queue, guid);
      const before = line[place - 1];
      if (before === undefined) return mine;
      // Recheck the queue after this wait, because the predecessor may just have stopped waiting.
      await gone(`${queue}/${before}`);
    }
  }

  return {
    async acquire(key) {
      let [guid, session] = ['', ''];
      for (;;) {
        // Use a new ID per session. The old session's node may still exist but is about to expire.
        if (zookeeper.session !== session) [guid, session] = [randomUUID(), zookeeper.session];
        try {
          const mine = await waitForTurn(key, guid);
          if (zookeeper.session !== session) continue;
          held.set(key, { mine, session });
          return { token: mine };
        } catch {
          // Retry after a network error. The retry looks for our node before creating another.
          await pause(50);
        }
      }
    },

    async release(key) {
      const { mine = '', session } = held.get(key) ?? {};
      held.delete(key);
      // Retry until ZooKeeper responds. A leftover node blocks the queue until our session ends.
      for (let tries = 1; zookeeper.session === session && zookeeper.state !== 'lost'; tries++) {
        try {
          await zookeeper.delete(mine);
          return true;
        } catch (error) {
          // NoNode on a retry means that an earlier delete succeeded but its response was lost.
          if ((error as { code?: unknown }).code === 'NoNode') return tries > 1;
          await pause(50);
        }
      }
      return false;
    },
  };
};

export default lock;
