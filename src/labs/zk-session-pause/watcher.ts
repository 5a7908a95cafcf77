import { randomUUID } from 'node:crypto';
import type { PostgresTools, WritingLockFactory, ZooKeeperTools } from 'distributed-lab';

/** Stops working when the session is suspended and checks the session before writing, but uses no fencing token. */
const lock: WritingLockFactory<ZooKeeperTools & PostgresTools> = ({ zookeeper, postgres, pause }) => {
  let mine = '';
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
      if (place === 0) return;
      await new Promise<void>((resolve, reject) => {
        const look = zookeeper.exists(`${queue}/${line[place - 1]}`, () => resolve());
        look.then((stat) => stat ?? resolve(), reject);
      });
    }
  }

  return {
    async acquire(key) {
      const id = randomUUID();
      for (;;) {
        try {
          await turn(key, id);
          session = zookeeper.session;
          const stop = new AbortController();
          const off = zookeeper.onState(() => {
            stop.abort();
            off();
          });
          return { token: mine, lost: stop.signal };
        } catch {
          await pause(50);
        }
      }
    },

    async write(key, value) {
      // Write only if the session that acquired the lock is still connected, judging by the local clock.
      // A suspended session either reconnects or is lost within the session timeout.
      while (zookeeper.state === 'suspended') await pause(20);
      if (zookeeper.state !== 'connected' || zookeeper.session !== session) return false;
      await postgres.query('UPDATE orders SET status = $2 WHERE id = $1', [key.slice(1), value]);
      return true;
    },

    async release() {
      return zookeeper.delete(mine).then(
        () => true,
        () => false,
      );
    },
  };
};

export default lock;
