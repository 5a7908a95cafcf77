import { randomBytes } from 'node:crypto';
import type { LockLease, PostgresTools, WritingLock, WritingLockFactory, ZooKeeperTools } from 'distributed-lab';

/** By the deadline that the client tells, and by a token from the node's own stat. */
class SessionLock implements WritingLock {
  readonly #tools: ZooKeeperTools & PostgresTools;
  #node = '';
  #session = '';
  #fence = '0';

  constructor(tools: ZooKeeperTools & PostgresTools) {
    this.#tools = tools;
  }

  get #isSafe(): boolean {
    const { zookeeper } = this.#tools;
    return zookeeper.session === this.#session && performance.now() < zookeeper.validUntil;
  }

  async acquire(key: string): Promise<LockLease> {
    const { zookeeper, pause } = this.#tools;
    const mark = `${randomBytes(10).toString('hex')}_`;
    for (;;) {
      try {
        if (!(await zookeeper.exists(key))) await zookeeper.create(key, '', 'persistent').catch(() => {});
        this.#node = await this.#wait(key, `${mark}${zookeeper.session}_`);
        const { stat } = await zookeeper.get(this.#node);
        this.#session = stat.ephemeralOwner;
        this.#fence = stat.czxid.toString();
        const lost = new AbortController();
        zookeeper.onState((state) => state !== 'connected' && lost.abort());
        return { token: this.#node, fence: this.#fence, lost: lost.signal };
      } catch {
        await pause(30);
      }
    }
  }

  async #wait(key: string, mark: string): Promise<string> {
    const { zookeeper, name } = this.#tools;
    for (;;) {
      const names = await zookeeper.children(key);
      const mine = names.find((node) => node.startsWith(mark));
      if (!mine) {
        await zookeeper.create(`${key}/${mark}`, name, 'ephemeral-sequential');
        continue;
      }
      const place = (node: string): number => Number(node.slice(-10));
      const before = names.filter((node) => place(node) < place(mine)).sort((a, b) => place(b) - place(a))[0];
      if (before === undefined) return `${key}/${mine}`;
      const { promise, resolve, reject } = Promise.withResolvers<void>();
      const off = zookeeper.onState((state) => state !== 'connected' && reject(new Error(state)));
      promise.catch(() => {});
      try {
        if (await zookeeper.exists(`${key}/${before}`, () => resolve())) await promise;
      } finally {
        off();
      }
    }
  }

  async write(key: string, value: string): Promise<boolean> {
    if (!this.#isSafe) return false;
    const written = await this.#tools.postgres.query(
      'UPDATE orders SET (status, fence) = ($1, $2::bigint) WHERE id = $3 AND NOT fence > $2::bigint RETURNING id',
      [value, this.#fence, key.replace('/', '')],
    );
    return written.rows.length > 0;
  }

  release(): Promise<boolean> {
    return leave(this.#tools, this.#node);
  }
}

const lock: WritingLockFactory<ZooKeeperTools & PostgresTools> = (tools) => new SessionLock(tools);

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
