import { randomUUID } from 'node:crypto';
import type { PostgresTools, WritingLockFactory, ZooKeeperTools } from 'distributed-lab';

const codeOf = (error: unknown): unknown => (error as { code?: unknown }).code;

const lock: WritingLockFactory<ZooKeeperTools & PostgresTools> = ({ zookeeper, postgres, pause }) => {
  let mine = '';
  let fence = 0n;
  /** The session that owns our node. */
  let session = '';

  async function turn(queue: string, id: string): Promise<void> {
    await zookeeper.create(queue, '', 'persistent').catch(() => {});
    for (;;) {
      const line = (await zookeeper.children(queue)).sort((a, b) => a.slice(-10).localeCompare(b.slice(-10)));
      const place = line.findIndex((node) => node.startsWith(id));
      if (place === -1) {
        await zookeeper.create(`${queue}/${id}-`, '', 'ephemeral-sequential');
        continue;
      }
      mine = `${queue}/${line[place]}`;
      if (place === 0) {
        // Use the node's czxid as the fencing token, because newer nodes have higher czxids.
        const stat = await zookeeper.exists(mine);
        if (!stat) continue;
        fence = stat.czxid;
        return;
      }
      let leave = (): void => {};
      await new Promise<void>((resolve, reject) => {
        // The watch never fires if the session expires, so also listen for state changes.
        leave = zookeeper.onState(reject);
        const look = zookeeper.exists(`${queue}/${line[place - 1]}`, () => resolve());
        look.then((stat) => stat ?? resolve(), reject);
      }).finally(() => leave());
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
          await turn(key, id);
          if (zookeeper.session !== session) continue;
          // Stop working at the first state change, because we may no longer hold the lock.
          const stop = new AbortController();
          const off = zookeeper.onState(() => {
            stop.abort();
            off();
          });
          return { token: mine, fence, lost: stop.signal };
        } catch {
          await pause(50);
        }
      }
    },

    async write(key, value) {
      // A suspended session either reconnects or is lost within the session timeout.
      while (zookeeper.state === 'suspended') await pause(20);
      if (zookeeper.state !== 'connected' || zookeeper.session !== session) return false;
      // The write can still arrive late, so the store must check the fencing token.
      const { rowCount } = await postgres.query(
        'UPDATE orders SET status = $2, fence = $3 WHERE id = $1 AND fence <= $3',
        [key.slice(1), value, String(fence)],
      );
      return rowCount === 1;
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
