import { randomUUID } from 'node:crypto';
import type { LockFactory, ZooKeeperTools } from 'distributed-lab';

/** Watches the whole queue instead of the predecessor: more wake-ups than needed, and right all the same. */
const lock: LockFactory<ZooKeeperTools> = ({ zookeeper, name, pause }) => {
  let own = '';
  return {
    async acquire(key) {
      const mark = `${name}-${randomUUID()}-`;
      for (;;) {
        try {
          await zookeeper.create(key, '', 'persistent').catch(() => {});
          let wake = Promise.withResolvers<void>();
          const off = zookeeper.onState(() => wake.resolve());
          try {
            for (;;) {
              wake = Promise.withResolvers();
              const names = await zookeeper.children(key, () => wake.resolve());
              const line = names.map((node) => ({ node, number: Number.parseInt(node.slice(-10), 10) }));
              const id = `${mark}${zookeeper.session}-`;
              const mine = line.find(({ node }) => node.startsWith(id));
              if (!mine) {
                await zookeeper.create(`${key}/${id}`, '', 'ephemeral-sequential');
                continue;
              }
              if (line.every(({ number }) => number >= mine.number)) {
                own = `${key}/${mine.node}`;
                return { token: own };
              }
              await wake.promise;
            }
          } finally {
            off();
          }
        } catch {
          await pause(25);
        }
      }
    },
    release: () => leave({ zookeeper, pause }, own),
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
