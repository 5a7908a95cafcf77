import { randomBytes } from 'node:crypto';
import type { Lock, LockFactory, LockLease, ZooKeeper, ZooKeeperTools } from 'distributed-lab';

/** One object a place in the queue, which knows its own name. */
class Place {
  readonly #zookeeper: ZooKeeper;
  readonly #queue: string;
  readonly #id = `lock-${randomBytes(8).toString('hex')}-`;
  node: string | undefined;

  constructor(zookeeper: ZooKeeper, queue: string) {
    this.#zookeeper = zookeeper;
    this.#queue = queue;
  }

  async take(): Promise<void> {
    const line = await this.#line();
    const id = `${this.#id}${this.#zookeeper.session}-`;
    this.node = line.find((name) => name.startsWith(id));
    if (this.node !== undefined) return;
    const path = await this.#zookeeper.create(`${this.#queue}/${id}`, '', 'ephemeral-sequential');
    this.node = path.slice(this.#queue.length + 1);
  }

  /** The name before ours; null: we are first. */
  async predecessor(): Promise<string | null> {
    const line = await this.#line();
    const at = line.indexOf(this.node ?? '');
    if (at < 0) throw new Error('our node is gone');
    return line[at - 1] ?? null;
  }

  async untilGone(name: string): Promise<void> {
    const { promise, resolve, reject } = Promise.withResolvers<void>();
    promise.catch(() => {});
    const off = this.#zookeeper.onState((state) => state !== 'connected' && reject(new Error(state)));
    try {
      const stat = await this.#zookeeper.exists(`${this.#queue}/${name}`, () => resolve());
      if (stat) await promise;
    } finally {
      off();
    }
  }

  async #line(): Promise<string[]> {
    const names = await this.#zookeeper.children(this.#queue);
    const number = (name: string): number => Number(name.slice(-10));
    return names.sort((a, b) => number(a) - number(b));
  }
}

class QueueLock implements Lock {
  readonly #tools: ZooKeeperTools;
  readonly #places = new Map<string, Place>();

  constructor(tools: ZooKeeperTools) {
    this.#tools = tools;
  }

  async acquire(key: string): Promise<LockLease> {
    const { zookeeper, pause } = this.#tools;
    const place = new Place(zookeeper, key);
    this.#places.set(key, place);
    for (;;) {
      try {
        if (!(await zookeeper.exists(key))) await zookeeper.create(key, 'queue', 'persistent').catch(() => {});
        await place.take();
        for (let before = await place.predecessor(); before !== null; before = await place.predecessor()) {
          await place.untilGone(before);
        }
        return { token: `${key}/${place.node}` };
      } catch {
        await pause(30);
      }
    }
  }

  async release(key: string): Promise<boolean> {
    const node = this.#places.get(key)?.node;
    this.#places.delete(key);
    return node !== undefined && leave(this.#tools, `${key}/${node}`);
  }
}

const lock: LockFactory<ZooKeeperTools> = (tools) => new QueueLock(tools);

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
