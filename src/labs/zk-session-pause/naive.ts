import { randomUUID } from 'node:crypto';
import type { PostgresTools, WritingLockFactory, ZooKeeperTools } from 'distributed-lab';

/** Queues correctly, but writes without checking that the lock is still held. */
const lock: WritingLockFactory<ZooKeeperTools & PostgresTools> = ({ zookeeper, postgres, pause }) => {
  let mine = '';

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
          return { token: mine };
        } catch {
          await pause(50);
        }
      }
    },

    async write(key, value) {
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
