import { randomUUID } from 'node:crypto';
import type { LockFactory, LockLease, ZooKeeperTools } from 'distributed-lab';

/** A step that is taken at each event: of the predecessor, of the session. */
const lock: LockFactory<ZooKeeperTools> = ({ zookeeper, pause }) => {
  const nodes = new Map<string, string>();

  function acquire(key: string): Promise<LockLease> {
    const mark = randomUUID();
    return new Promise((resolve) => {
      let over = false;
      let stepping = false;
      let again = false;
      const step = async (): Promise<void> => {
        const names = await zookeeper.children(key).catch(async (error) => {
          if (error.code !== 'NoNode') throw error;
          await zookeeper.create(key, '', 'persistent').catch(() => {});
          return [];
        });
        const number = (name: string): number => Number(name.slice(-10));
        const id = `${mark}${zookeeper.session}`;
        const own = names.find((name) => name.startsWith(id));
        if (own === undefined) {
          await zookeeper.create(`${key}/${id}-`, '', 'ephemeral-sequential');
          again = true;
          return;
        }
        const before = names.filter((name) => number(name) < number(own)).sort((a, b) => number(b) - number(a));
        if (before[0] === undefined) {
          over = true;
          nodes.set(key, `${key}/${own}`);
          resolve({ token: `${key}/${own}` });
        } else if (!(await zookeeper.exists(`${key}/${before[0]}`, go))) {
          again = true;
        }
      };
      const go = (): void => {
        if (over) return;
        if (stepping) {
          again = true;
          return;
        }
        stepping = true;
        again = false;
        step()
          .catch(() =>
            pause(40).then(() => {
              again = true;
            }),
          )
          .finally(() => {
            stepping = false;
            if (over) off();
            else if (again) go();
          });
      };
      const off = zookeeper.onState(go);
      go();
    });
  }

  return {
    acquire,
    release: (key) => leave({ zookeeper, pause }, nodes.get(key) ?? ''),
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
