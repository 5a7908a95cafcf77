/** What a ZooKeeper says of its nodes, by watches. Source: ZooKeeper Programmer's Guide, "ZooKeeper Watches". */

import { closeOnError } from '../../platform/close-resource.ts';
import { serialQueue } from '../../platform/serial-queue.ts';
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

/** A server that serves says so within this, ms. */
const serveLimit = 3000;

/** A node that is watched. The same functions serve again and again, so that no watch is set twice. */
interface Watched extends Znode {
  children: Set<string>;
  readonly onData: RawWatch;
  readonly onChildren: RawWatch;
  /** A node that ephemeral nodes have stood below is a queue from then on, whatever its own data are. */
  isQueue: boolean;
  /** What was reported of it last. */
  told: Pick<ObservedState, 'value' | 'session'> | undefined;
}

const ignoreNoNode = ignoring('NO_NODE', undefined);

class ZooKeeperObserver implements Observation {
  readonly #session: ZooKeeperSession;
  readonly #prefixes: readonly string[];
  readonly #saw: (seen: ObservedState) => void;
  readonly #isConnected: IsConnected;
  /** By path; '' is the root. */
  readonly #watched = new Map<string, Watched>();
  /** Nodes that are yet to be told as gone, in the order in which they went. */
  readonly #deleted = new Set<Watched>();
  readonly #queue = serialQueue();
  #closed = false;

  constructor(
    session: ZooKeeperSession,
    prefixes: readonly string[],
    isConnected: IsConnected,
    saw: (seen: ObservedState) => void,
  ) {
    this.#session = session;
    this.#prefixes = prefixes;
    this.#isConnected = isConnected;
    this.#saw = saw;
  }

  start(): Promise<void> {
    return this.#serially(() => this.#watch([''], 'seen'));
  }

  async look(): Promise<void> {
    // The answer comes after every event that the server has told before: those are told first, with their causes.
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

  /** One thing at a time, in the order in which the events came. */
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

  /** Begins to watch nodes that came together; they are told in the order in which they were made. */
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
      // Nothing can stand below an ephemeral node.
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
      told: undefined,
      onData: ({ name }) => {
        if (name === 'NODE_DATA_CHANGED') this.#soon(() => this.#dataChanged(path, node));
        // It may have been made again at once, which its parent's list of children does not tell.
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

  /** @param gone children that are gone, though they may be in the list again */
  async #readChildren(path: string, cause: string, node: Watched, gone: readonly string[] = []): Promise<void> {
    if (this.#watched.get(path) !== node) return;
    const names = (await this.#session.children(path || '/', node.onChildren).catch(ignoreNoNode)) ?? [];
    const now = new Set(names.map((name) => `${path}/${name}`).filter((child) => this.#leadsToMatch(child)));
    const before = node.children;
    node.children = now;
    // Who was first in line in between depends on the order, and a list of children has none.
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
      const cause = await this.#causeOfEnd(node);
      node.data = undefined;
      this.#report(path, node, cause);
    }
  }

  /** An ephemeral node goes by a 'delete', or with its session: 'closeSession' is ZooKeeper's name for an expiry, too. */
  async #causeOfEnd({ session }: Watched): Promise<string> {
    if (session === undefined) return 'delete';
    return (await this.#isConnected(session)) ? 'delete' : 'closeSession';
  }

  /** Tells of a node, and of those above it whose first in line has changed by it. */
  #report(path: string, node: Watched, cause: string): void {
    if (!this.#matches(path)) return;
    const above = this.#above(path);
    if (node.session === undefined) {
      this.#reportNode(path, node, cause);
    } else {
      const { data: value = null, session } = node;
      const queue = above[0]?.path;
      if (!this.#closed) this.#saw({ key: path, value, left: null, cause, session, ...(queue ? { queue } : {}) });
      for (const queue of above) queue.isQueue = true;
    }
    if (cause === 'seen') return;
    for (const queue of above) this.#reportNode(queue.path, queue, cause);
  }

  /** Tells of a persistent node: of its data, or of the first in line below it, unless that has been told. */
  #reportNode(path: string, node: Watched, cause: string): void {
    const first = node.isQueue ? firstInLine(this.#watched.values(), path) : undefined;
    const value = node.isQueue ? (first?.path ?? null) : node.data || null;
    const { told } = node;
    const isNew = told === undefined || told.value !== value || told.session !== (first?.session ?? null);
    if (this.#closed || (!isNew && cause !== 'seen' && cause !== 'setData')) return;
    node.told = { value, session: first?.session ?? null };
    this.#saw({ key: path, ...node.told, left: null, cause });
  }

  /** The persistent nodes above a path that are watched for, from the top. */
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
 * Observes nodes by the beginning of their path, with watches on data and on children. `cause` is 'create', 'setData',
 * 'delete', 'closeSession' for an ephemeral node whose session has ended, or 'seen' for a look. ZooKeeper tells that
 * something changed, not what, so of several changes of one node within a round trip the last is seen.
 *
 * An ephemeral node is told with its `session`. A persistent node that ephemeral ones have stood below is a queue: its value
 * is the path of the one that was made first, with that one's session; null while nobody stands in it. A persistent node
 * without data that nothing has stood below is null, too.
 *
 * It goes on when the server has hung up, as a member of an ensemble does at each election. Where 'standing' is
 * among the prefixes, the server's place in its ensemble is told, too, also while it serves nobody.
 */
export const observeZooKeeper: Observe = withClusterRole(
  reconnecting(observeSession, { removalOf: (last) => ({ ...last, value: null, left: null, cause: 'delete' }) }),
  (endpoint) => readClusterRole(endpoint, serveLimit),
);

async function observeSession(
  endpoint: Endpoint,
  prefixes: readonly string[],
  saw: (seen: ObservedState) => void,
  onBroken: () => void,
): Promise<Observation> {
  // One that is gone, or serves nobody, is told at once by this; a session would be waited for.
  const stat = await fourLetterWord(endpoint, 'srvr', serveLimit);
  if (stat.includes('not currently serving')) throw new Error(stat.trim());
  const isConnected = await connectionsOf(endpoint);
  const session = await ZooKeeperSession.open(endpoint);
  const observer = new ZooKeeperObserver(session, prefixes, isConnected, saw);
  await closeOnError(observer.start(), () => observer.close());
  session.onBroken(onBroken);
  return observer;
}
