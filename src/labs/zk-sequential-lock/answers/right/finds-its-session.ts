import type { LockFactory, ZooKeeperTools } from 'distributed-lab';

/** Without a name of its own: a node that belongs to our session is ours, and the server says whose it is. */
const lock: LockFactory<ZooKeeperTools> = ({ zookeeper, name, pause }) => {
  let mine = '';
  const sequence = (node: string): string => node.slice(-10);

  async function ours(queue: string, names: string[]): Promise<string | undefined> {
    for (const node of names) {
      const stat = await zookeeper.exists(`${queue}/${node}`);
      if (stat?.ephemeralOwner === zookeeper.session) return node;
    }
    return undefined;
  }

  async function attempt(queue: string): Promise<string> {
    await zookeeper.create(queue, '', 'persistent').catch(() => {});
    const found = await ours(queue, await zookeeper.children(queue));
    const own = found ?? (await zookeeper.create(`${queue}/n_`, name, 'ephemeral-sequential')).slice(queue.length + 1);
    for (;;) {
      const names = await zookeeper.children(queue);
      if (!names.includes(own)) throw new Error('lost');
      const [before] = names
        .filter((node) => sequence(node) < sequence(own))
        .sort((a, b) => (sequence(a) < sequence(b) ? 1 : -1));
      if (before === undefined) return `${queue}/${own}`;
      await new Promise<void>((resolve, reject) => {
        zookeeper.onState((state) => state === 'connected' || reject(new Error(state)));
        zookeeper.exists(`${queue}/${before}`, () => resolve()).then((stat) => stat || resolve(), reject);
      });
    }
  }

  return {
    async acquire(key) {
      while (true) {
        try {
          mine = await attempt(key);
          return { token: mine };
        } catch {
          await pause(40);
        }
      }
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
