import { randomUUID } from 'node:crypto';
import type { LockFactory, LockLease, ZooKeeperTools } from 'distributed-lab';

/** Without loops: each step ends in the next, and every error in a look from the beginning. */
const lock: LockFactory<ZooKeeperTools> = ({ zookeeper, pause }) => {
  const held = new Map<string, string>();

  const sorted = (queue: string): Promise<string[]> =>
    zookeeper.children(queue).then((names) => names.sort((a, b) => Number(a.slice(-10)) - Number(b.slice(-10))));

  const change = (path: string): Promise<unknown> =>
    new Promise((resolve, reject) => {
      const off = zookeeper.onState(reject);
      zookeeper
        .exists(path, resolve)
        .then((stat) => stat ?? resolve(undefined), reject)
        .catch(reject);
      void pause(10_000).then(off);
    });

  const enter = (queue: string, id: string): Promise<LockLease> =>
    sorted(queue).then((line) => {
      const place = line.findIndex((node) => node.includes(id));
      if (place < 0) {
        return zookeeper.create(`${queue}/_c_${id}-lock-`, '', 'ephemeral-sequential').then(() => enter(queue, id));
      }
      if (place > 0) return change(`${queue}/${line[place - 1]}`).then(() => enter(queue, id));
      const token = `${queue}/${line[0]}`;
      held.set(queue, token);
      return { token };
    });

  const attempt = (queue: string, id: string): Promise<LockLease> =>
    zookeeper
      .create(queue, '', 'persistent')
      .catch(() => {})
      .then(() => enter(queue, `${id}${zookeeper.session}`))
      .catch(() => pause(50).then(() => attempt(queue, id)));

  return {
    acquire: (key) => attempt(key, randomUUID()),
    release: (key) => leave({ zookeeper, pause }, held.get(key) ?? ''),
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
