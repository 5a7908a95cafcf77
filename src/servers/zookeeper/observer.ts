/** Observes znodes using watches. Source: ZooKeeper Programmer's Guide, "ZooKeeper Watches". */

import { closeOnError } from '../../common/platform/close-resource.ts';
import { serialQueue } from '../../common/platform/serial-queue.ts';
import type { Endpoint, Observation, Observe, ObservedState } from '../core/admin.ts';
import { withClusterRole } from '../core/cluster-role.ts';
import { reconnecting } from '../core/reconnecting-observer.ts';
import { readClusterRole } from './cluster-role.ts';
import { ZooKeeperSession } from './connection.ts';
import type { RawWatch } from './connector/node-zookeeper-client.ts';
import { fourLetterWord } from './four-letter-word.ts';
import { firstInLine, type Znode } from './lock-queue.ts';
import { connectionsOf, type IsConnected, sessionOf } from './session-status.ts';
import { ignoring } from './stored-data.ts';

/** A healthy server responds to `srvr` within this many milliseconds. */
const serveLimit = 3000;

/** A watched node. Every read of the node passes the same callbacks, which prevents duplicate watches. */
interface Watched extends Znode {
  children: Set<string>;
  readonly onData: RawWatch;
  readonly onChildren: RawWatch;
  /**
   * Whether the node has ever had an ephemeral descendant. Such a node is reported as a queue, and its own data is
   * ignored.
   */
  isQueue: boolean;
  /** The node's last reported state. */
  reported: Pick<ObservedState, 'value' | 'session'> | undefined;
}

const ignoreNoNode = ignoring('NO_NODE', undefined);

class ZooKeeperObserver implements Observation {
  readonly #session: ZooKeeperSession;
  readonly #prefixes: readonly string[];
  readonly #onState: (seen: ObservedState) => void;
  readonly #isConnected: IsConnected;
  /** Watched nodes by path, where '' is the root. */
  readonly #watched = new Map<string, Watched>();
  /** Deleted nodes that have not been reported yet, in order of deletion. */
  readonly #deleted = new Set<Watched>();
  readonly #queue = serialQueue();
  #closed = false;

  constructor(
    session: ZooKeeperSession,
    prefixes: readonly string[],
    isConnected: IsConnected,
    onState: (seen: ObservedState) => void,
  ) {
    this.#session = session;
    this.#prefixes = prefixes;
    this.#isConnected = isConnected;
    this.#onState = onState;
  }

  start(): Promise<void> {
    return this.#serially(() => this.#watch([''], 'seen'));
  }

  async refresh(): Promise<void> {
    // Make one round trip to receive all pending watch events. Those events are then reported first, with their actual
    // causes.
    await this.#serially(async () => void (await this.#session.children('/')));
    await this.#serially(async () => {
      for (const [path, node] of this.#watched) {
        if (!this.#matches(path)) continue;
        await this.#read(path, node);
        this.#report(path, node, 'seen');
      }
    });
    await this.#queue(() => {});
  }

  async close(): Promise<void> {
    this.#closed = true;
    await this.#session.close();
  }

  /** Runs tasks one at a time, in the order in which their events arrived. */
  #serially(task: () => Promise<void>): Promise<void> {
    return this.#queue(async () => {
      try {
        if (!this.#closed) await task();
      } catch (error) {
        if (!this.#closed) throw error;
      }
    });
  }

  #soon(task: () => Promise<void>): void {
    this.#serially(task).catch(() => {});
  }

  #matches(path: string): boolean {
    return this.#prefixes.some((prefix) => path.startsWith(prefix));
  }

  #leadsToMatch(path: string): boolean {
    return this.#matches(path) || this.#prefixes.some((prefix) => prefix.startsWith(`${path}/`));
  }

  /** Starts watching nodes that were discovered together, and reports them in creation order. */
  async #watch(paths: readonly string[], cause: string): Promise<void> {
    const nodes = await Promise.all(
      paths.map(async (path): Promise<[string, Watched]> => {
        const node = this.#unread(path);
        this.#watched.set(path, node);
        await this.#read(path, node, node.onData);
        return [path, node];
      }),
    );
    for (const [path, node] of nodes.sort(([, a], [, b]) => Number(a.made - b.made))) {
      this.#report(path, node, cause);
      // Ephemeral nodes cannot have children.
      if (node.session === undefined) await this.#readChildren(path, cause, node);
    }
  }

  #unread(path: string): Watched {
    const node: Watched = {
      path,
      data: undefined,
      session: undefined,
      made: 0n,
      children: new Set(),
      isQueue: false,
      reported: undefined,
      onData: ({ name }) => {
        if (name === 'NODE_DATA_CHANGED') this.#soon(() => this.#dataChanged(path, node));
        // Handle deletions here. If a node is deleted and immediately recreated, its parent's child list looks
        // unchanged.
        if (name !== 'NODE_DELETED') return;
        this.#deleted.add(node);
        this.#soon(() => this.#gone(path, node).finally(() => this.#deleted.delete(node)));
      },
      onChildren: ({ name }) => {
        if (name === 'NODE_CHILDREN_CHANGED') this.#soon(() => this.#readChildren(path, 'create', node));
      },
    };
    return node;
  }

  async #dataChanged(path: string, node: Watched): Promise<void> {
    await this.#read(path, node, node.onData);
    this.#report(path, node, 'setData');
  }

  async #read(path: string, node: Watched, watcher?: RawWatch): Promise<void> {
    if (!this.#matches(path)) return;
    const read = await this.#session.data(path, watcher).catch(ignoreNoNode);
    node.data = read?.data;
    if (!read) return;
    node.session = sessionOf(read.stat);
    node.made = read.stat.czxid.readBigUInt64BE();
  }

  /** @param gone Paths of deleted children. Each deletion is reported even if the child has since been recreated. */
  async #readChildren(path: string, cause: string, node: Watched, gone: readonly string[] = []): Promise<void> {
    if (this.#watched.get(path) !== node) return;
    const names = (await this.#session.children(path || '/', node.onChildren).catch(ignoreNoNode)) ?? [];
    const now = new Set(names.map((name) => `${path}/${name}`).filter((child) => this.#leadsToMatch(child)));
    const before = node.children;
    node.children = now;
    // The deletion order determines which nodes were briefly at the head of the queue, and a child list does not show
    // that order.
    const inOrder = [...this.#deleted].map((one) => one.path).filter((child) => before.has(child));
    await this.#forget([...gone, ...[...inOrder, ...before].filter((child) => !now.has(child))]);
    await this.#watch(
      [...now].filter((child) => !before.has(child)),
      cause,
    );
  }

  async #gone(path: string, node: Watched): Promise<void> {
    const parentPath = path.slice(0, path.lastIndexOf('/'));
    const parent = this.#watched.get(parentPath);
    if (this.#watched.get(path) !== node || !parent?.children.delete(path)) return;
    await this.#readChildren(parentPath, 'create', parent, [path]);
  }

  async #forget(paths: readonly string[]): Promise<void> {
    for (const path of paths) {
      const node = this.#watched.get(path);
      if (!node) continue;
      await this.#forget([...node.children]);
      this.#watched.delete(path);
      if (!this.#matches(path) || node.data === undefined) continue;
      const cause = await this.#removalCause(node);
      node.data = undefined;
      this.#report(path, node, cause);
    }
  }

  /**
   * Returns 'delete' if the node was deleted explicitly, or 'closeSession' if it was removed because its session ended.
   * As in ZooKeeper itself, 'closeSession' also covers session expiration.
   */
  async #removalCause({ session }: Watched): Promise<string> {
    if (session === undefined) return 'delete';
    return (await this.#isConnected(session)) ? 'delete' : 'closeSession';
  }

  /** Reports a node, and any ancestor queue whose head has changed as a result. */
  #report(path: string, node: Watched, cause: string): void {
    if (!this.#matches(path)) return;
    const above = this.#above(path);
    if (node.session === undefined) {
      this.#reportNode(path, node, cause);
    } else {
      const { data: value = null, session } = node;
      const queue = above[0]?.path;
      if (!this.#closed) this.#onState({ key: path, value, left: null, cause, session, ...(queue ? { queue } : {}) });
      for (const queue of above) queue.isQueue = true;
    }
    if (cause === 'seen') return;
    for (const queue of above) this.#reportNode(queue.path, queue, cause);
  }

  /**
   * Reports a persistent node's data. If the node is a queue, reports the first node in the queue instead. An unchanged
   * value is reported only if `cause` is 'seen' or 'setData'.
   */
  #reportNode(path: string, node: Watched, cause: string): void {
    const first = node.isQueue ? firstInLine(this.#watched.values(), path) : undefined;
    const value = node.isQueue ? (first?.path ?? null) : node.data || null;
    const { reported } = node;
    const isNew = reported === undefined || reported.value !== value || reported.session !== (first?.session ?? null);
    if (this.#closed || (!isNew && cause !== 'seen' && cause !== 'setData')) return;
    node.reported = { value, session: first?.session ?? null };
    this.#onState({ key: path, ...node.reported, left: null, cause });
  }

  /** Returns a path's ancestors from the root down. Includes only ancestors that match the prefixes. */
  #above(path: string): Watched[] {
    const found: Watched[] = [];
    for (let at = path.indexOf('/', 1); at !== -1; at = path.indexOf('/', at + 1)) {
      const above = this.#watched.get(path.slice(0, at));
      if (above && this.#matches(above.path)) found.push(above);
    }
    return found;
  }
}

/**
 * Observes znodes by path prefix, using data and child watches. `cause` is normally 'create', 'setData' or 'delete'.
 * The cause is 'closeSession' when an ephemeral node is removed because its session ended. Reports from `refresh` have the
 * cause 'seen'. Watch events do not include data, so if a node changes several times within one round trip, only the
 * last change is reported.
 *
 * An ephemeral node is reported with its `session`. If a persistent node has ever had ephemeral descendants, it is
 * reported as a queue. A queue's report contains the path and session of its oldest ephemeral descendant. Empty queues
 * have a null value, as do ordinary persistent nodes without data.
 *
 * Ensemble members close their client connections at every election, so the observer reconnects automatically. If the
 * prefixes include 'standing', the observer also reports the server's role, even while the server is not serving
 * clients.
 */
export const observeZooKeeper: Observe = withClusterRole(
  reconnecting(observeSession, { removalOf: (last) => ({ ...last, value: null, left: null, cause: 'delete' }) }),
  (endpoint) => readClusterRole(endpoint, serveLimit),
);

async function observeSession(
  endpoint: Endpoint,
  prefixes: readonly string[],
  onState: (seen: ObservedState) => void,
  onBroken: () => void,
): Promise<Observation> {
  // This check fails fast if the server is down or not serving clients, whereas opening a session would wait for a
  // timeout.
  const stat = await fourLetterWord(endpoint, 'srvr', serveLimit);
  if (stat.includes('not currently serving')) throw new Error(stat.trim());
  const isConnected = await connectionsOf(endpoint);
  const session = await ZooKeeperSession.open(endpoint);
  const observer = new ZooKeeperObserver(session, prefixes, isConnected, onState);
  await closeOnError(observer.start(), () => observer.close());
  session.onBroken(onBroken);
  return observer;
}
