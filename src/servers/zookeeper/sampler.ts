/**
 * Samples a ZooKeeper server's ephemeral nodes. It sets no watches, and spreads the traversal of a large tree over many
 * samples.
 */
import { HumanError } from '../../common/text/errors.ts';
import { text } from '../../common/text/text.ts';
import type { SampledZnode, ZooKeeperSample } from '../core/sample-types.ts';
import { inBatches, type Limitation, type Sampler, type SamplerOptions } from '../core/sampler.ts';
import type { SecureEndpoint } from '../core/tls-socket.ts';
import { errorName, ZooKeeperSession } from './connection.ts';
import type { RawStat } from './connector/node-zookeeper-client.ts';
import { fourLetterWord } from './four-letter-word.ts';
import { sessionOf } from './session-status.ts';

const nodesPerSecond = 1000;
const parentsAtOnce = 16;
/**
 * Size limits for child lists and node data. ZooKeeper does not support partial reads, so the sampler skips anything
 * larger.
 */
const maxChildren = 5000;
const maxDataBytes = 1024;

interface Node {
  readonly path: string;
  readonly stat: RawStat;
}

/** Examples of paths that a pass skipped. Only the first path is recorded for each reason. */
interface Skipped {
  denied?: string;
  tooWide?: string;
}

class ZooKeeperSampler implements Sampler {
  readonly version: string;
  inFirstPass = true;
  readonly #session: ZooKeeperSession;
  readonly #chroot: string | undefined;
  readonly #options: SamplerOptions;
  /** Nodes that still need to be traversed in the current pass. */
  readonly #pending: Node[] = [];
  /** Results cached for the current sample, so that nothing is read twice. */
  readonly #nodes = new Map<string, Node>();
  readonly #listings = new Map<string, Node[]>();
  #skipped: Skipped = {};
  #skippedBefore: Skipped = {};
  #gradual = false;

  constructor(session: ZooKeeperSession, version: string, chroot: string | undefined, options: SamplerOptions) {
    this.#session = session;
    this.version = version;
    this.#chroot = chroot;
    this.#options = options;
  }

  async read(): Promise<ZooKeeperSample> {
    this.#nodes.clear();
    this.#listings.clear();
    const startsPass = this.#pending.length === 0;
    if (startsPass) {
      this.#skipped = {};
      this.#pending.push(await this.#root());
    }
    await this.#walk();
    await inBatches(this.#options.scope.tracked(), async ({ key }) => {
      const node = await this.#node(key);
      if (node) await this.#children(node);
    });
    const nodes = (await inBatches([...this.#nodes.values()], (node) => this.#describe(node))).flat();
    const endsPass = this.#pending.length === 0;
    if (endsPass) {
      this.inFirstPass = false;
      this.#skippedBefore = this.#skipped;
    }
    this.#gradual = !startsPass || !endsPass;
    return { kind: 'zookeeper', nodes, complete: !this.#gradual && !this.#skipped.denied && !this.#skipped.tooWide };
  }

  limitations(): Limitation[] {
    const { denied, tooWide } = { ...this.#skipped, ...this.#skippedBefore };
    const limitations: Limitation[] = [];
    const add = (code: string, en: string, zhCn: string): void => void limitations.push({ code, text: text(en, zhCn) });
    if (denied) {
      add(
        'partial-privileges',
        `An ACL hides ${denied} and possibly other nodes. Attach with zookeeper://user:password@host as a user with READ permission (digest:user:hash:r). ZooKeeper does not report a wrong password, so check that too.`,
        `ACL 禁止读取 ${denied}，其他节点也可能受限。请通过 zookeeper://user:password@host 使用有 READ 权限（digest:user:hash:r）的用户连接。ZooKeeper 不会提示密码错误，请一并核对密码。`,
      );
    }
    if (tooWide) {
      add(
        'too-many-children',
        `Nodes with more than ${maxChildren} children, such as ${tooWide}, are not scanned.`,
        `子节点超过 ${maxChildren} 个的节点（如 ${tooWide}）不会被扫描。`,
      );
    }
    if (this.#gradual && this.#options.mode === 'attach') {
      add(
        'slow-scan',
        `This tree is scanned gradually, at up to about ${nodesPerSecond} nodes a second, so new locks may appear late. Add a chroot such as /locks to the URL to narrow the scan.`,
        `节点较多，采用渐进式扫描（每秒最多约 ${nodesPerSecond} 个节点），新的锁可能延迟出现。可在 URL 中加上 /locks 这样的 chroot 来缩小范围。`,
      );
    }
    return limitations;
  }

  close(): Promise<void> {
    return this.#session.close();
  }

  async #root(): Promise<Node> {
    const stat = await this.#session.stat('/');
    if (stat) return { path: '/', stat };
    throw new HumanError(
      'unknown-database',
      text(`The ZooKeeper path ${this.#chroot} does not exist.`, `ZooKeeper 路径 ${this.#chroot} 不存在。`),
      text('Correct the chroot at the end of the URL, or remove it.', '请更正或删除 URL 末尾的 chroot。'),
    );
  }

  /**
   * Advances the traversal. Siblings are always read together, because a partial queue could show the wrong lock
   * holder.
   */
  async #walk(): Promise<void> {
    const { scope, intervalMs } = this.#options;
    const rank = ({ path }: Node): number => (scope.priority(path) === 'possible' ? 0 : 1);
    let budget = (nodesPerSecond * intervalMs) / 1000;
    while (budget > 0 && this.#pending.length > 0) {
      const parents: Node[] = [];
      while (budget > 0 && parents.length < parentsAtOnce) {
        const parent = this.#pending.pop();
        if (!parent) break;
        parents.push(parent);
        budget -= parent.stat.numChildren > maxChildren ? 1 : parent.stat.numChildren;
      }
      const children = (await Promise.all(parents.map((parent) => this.#children(parent)))).flat();
      this.#pending.push(...children.filter(({ stat }) => stat.numChildren > 0).sort((a, b) => rank(a) - rank(b)));
    }
  }

  async #children({ path, stat }: Node): Promise<Node[]> {
    const known = this.#listings.get(path);
    if (known) return known;
    if (stat.numChildren > maxChildren) {
      this.#skipped.tooWide ??= path;
      return [];
    }
    // Always list the root's children, even if there are none. The sampler relies on this request to detect a wrong
    // password.
    if (stat.numChildren === 0 && path !== '/') return [];
    const names = (await this.#ifReadable(path, this.#session.children(path))) ?? [];
    const paths = names
      .map((name) => `${path === '/' ? '' : path}/${name}`)
      .filter((child) => (this.#chroot || child !== '/zookeeper') && this.#options.scope.priority(child) !== 'ignored');
    const children = (await inBatches(paths, (child) => this.#node(child))).filter((node) => node !== undefined);
    this.#listings.set(path, children);
    return children;
  }

  async #node(path: string): Promise<Node | undefined> {
    if (!this.#nodes.has(path)) {
      const stat = await this.#ifReadable(path, this.#session.stat(path));
      if (stat) this.#nodes.set(path, { path, stat });
    }
    return this.#nodes.get(path);
  }

  async #describe({ path, stat }: Node): Promise<SampledZnode[]> {
    const session = sessionOf(stat);
    if (!session && this.#options.scope.priority(path) !== 'declared') return [];
    const small = stat.dataLength > 0 && stat.dataLength <= maxDataBytes;
    const read = small ? await this.#ifReadable(path, this.#session.data(path)) : undefined;
    const data = read?.stat.czxid.equals(stat.czxid) ? read.data : '';
    // ZooKeeper does not report its current time, so the age is accurate only if the local clock matches the server's
    // clock.
    const age = Math.max(0, Date.now() - Number(stat.ctime.readBigInt64BE())) * 1e6;
    return [{ path, session, czxid: stat.czxid.readBigInt64BE(), age, data }];
  }

  async #ifReadable<T>(path: string, request: Promise<T>): Promise<T | undefined> {
    try {
      return await request;
    } catch (error) {
      const essential = path === '/' && this.#options.mode === 'attach';
      if (errorName(error) === 'NO_AUTH' && !essential) this.#skipped.denied ??= path;
      else if (errorName(error) !== 'NO_NODE') throw error;
      return undefined;
    }
  }
}

export async function openZooKeeperSampler(endpoint: SecureEndpoint, options: SamplerOptions): Promise<Sampler> {
  const session = await ZooKeeperSession.openOnce(endpoint);
  const status = await fourLetterWord(endpoint, 'srvr', 4000).catch(() => '');
  const version = /^Zookeeper version: ([\d.]+)/m.exec(status)?.[1] ?? '';
  return new ZooKeeperSampler(session, version, endpoint.database, options);
}
