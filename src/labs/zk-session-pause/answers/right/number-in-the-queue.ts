import { randomUUID } from 'node:crypto';
import type { PostgresTools, WritingLockFactory, ZooKeeperTools } from 'distributed-lab';

/** The number at the end of the node's name grows as well, as long as the queue stays: it is token enough. */
const lock: WritingLockFactory<ZooKeeperTools & PostgresTools> = ({ zookeeper, postgres, pause }) => {
  let mine = '';
  let fence = 0n;
  /** The session that our node goes with. */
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
        fence = BigInt(mine.slice(-10)) + 1n;
        return;
      }
      await new Promise<void>((resolve, reject) => {
        zookeeper.onState(reject);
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
          await turn(key, `${id}${zookeeper.session}`);
          session = zookeeper.session;
          // Not to be heard is not to hold: the work stops at the first doubt.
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
      // In doubt is not lost: it shows within the session timeout.
      while (zookeeper.state === 'suspended') await pause(20);
      if (zookeeper.state !== 'connected' || zookeeper.session !== session) return false;
      // Whether it comes late all the same, only the store can tell.
      const { rowCount } = await postgres.query(
        'UPDATE orders SET status = $2, fence = $3 WHERE id = $1 AND fence <= $3',
        [key.slice(1), value, String(fence)],
      );
      return rowCount === 1;
    },

    release: () => leave({ zookeeper, pause }, mine),
  };
};

/** Asks until there is an answer: nobody gets past the node while its session lives. */
async function leave(
  { zookeeper, pause }: Pick<ZooKeeperTools, 'zookeeper' | 'pause'>,
  node: string,
): Promise<boolean> {
  for (let tries = 1; ; tries++) {
    const code = await zookeeper.delete(node).catch((error) => error.code);
    if (code !== 'ConnectionLoss') return code === undefined || (code === 'NoNode' && tries > 1);
    await pause(40);
  }
}

export default lock;
