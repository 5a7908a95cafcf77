/**
 * A fair ZooKeeper lock, built as a queue of ephemeral sequential nodes in which each client watches only its
 * predecessor. Each node's name contains a unique ID, so a client can find its node if the response to `create` is
 * lost.
 *
 * Sources:
 * - "ZooKeeper Recipes and Solutions", Locks, https://zookeeper.apache.org/doc/current/recipes.html
 * - The unique ID: Apache Curator's protection mode (`withProtection`),
 *   https://curator.apache.org/apidocs/org/apache/curator/framework/api/CreateBuilder.html
 *
 * Guarantees: clients acquire the lock in FIFO order, and each release wakes only one waiter. If the holder crashes,
 * the lock is released when its session expires. Lost responses do not leave orphaned nodes behind.
 *
 * Requirements: `LockClient.state` must be accurate. A standalone server makes this possible. In an ensemble, a
 * follower that is partitioned from the leader keeps serving reads for a while, so a client can still appear
 * 'connected' after the leader has expired its session.
 *
 * Limits: a frozen or partitioned holder detects that it has lost the lock only when it next checks its clock. Until
 * then, it can write while another client holds the lock. Only a fencing token check in the store prevents such writes
 * (`fenced-write.ts`).
 */
import { randomBytes } from 'node:crypto';

/**
 * The ZooKeeper client operations that the lock needs. The client must send requests in order, never resend them, and
 * eventually resolve or reject each one.
 */
export interface LockClient {
  /**
   * The session state, tracked with a monotonic clock. It is 'suspended' while the connection is down or unresponsive.
   * It is 'lost' once a server reports that the session expired, or no server has responded for the session timeout. A
   * client that stays 'connected' indefinitely on an unresponsive connection is unsafe.
   */
  readonly state: 'connected' | 'suspended' | 'lost';
  /** The session ID, which changes whenever a lost session is replaced. */
  readonly session: string;
  onState(listener: (state: 'connected' | 'suspended' | 'lost') => void): () => void;
  create(path: string, data: string, mode: 'persistent' | 'ephemeral-sequential'): Promise<string>;
  delete(path: string): Promise<void>;
  exists(path: string, watch?: () => void): Promise<{ readonly czxid: bigint } | undefined>;
  children(path: string): Promise<string[]>;
  /**
   * Reads a node. If the node is missing, the call must reject with 'NoNode' without setting a watch. If this method is
   * omitted, the lock uses `exists`, which sets a watch even on a missing node.
   */
  get?(path: string, watch?: () => void): Promise<unknown>;
  /**
   * Waits for the server to catch up with its leader. If this method is omitted, a lagging server may not list this
   * client's node. The client then creates a duplicate node, which remains until the lock is released.
   */
  sync?(path: string): Promise<void>;
}

/** Options for {@link acquireZooKeeperLock}. */
export interface ZooKeeperLockOptions {
  /** Data to store in this client's node, such as a name that identifies the client when you inspect the queue. */
  readonly data?: string;
  /** A signal that cancels the acquisition, even while a request is in flight. */
  readonly signal?: AbortSignal;
}

/** The error thrown when the session or its node is gone. It uses ZooKeeper's error code for an expired session. */
class SessionOver extends Error {
  readonly code = 'SessionExpired';
}

/** A random prefix that distinguishes this process's nodes from those of other processes. */
const processId = randomBytes(8).toString('hex');
let contenders = 0;

/** A position in the lock's queue, valid only in the session that created it. */
class Contender {
  readonly client: LockClient;
  readonly path: string;
  readonly #session: string;
  /**
   * The unique name prefix for this queue position's node. Each session uses a new prefix, because the previous
   * session's node may not have been deleted yet.
   */
  readonly #name = `${processId}-${contenders++}-lock-`;
  /** Whether a response to `create` was lost, in which case this client may own more than one node. */
  #unsure = false;

  constructor(client: LockClient, path: string) {
    this.client = client;
    this.path = path;
    this.#session = client.session;
  }

  get alive(): boolean {
    return this.client.state !== 'lost' && this.client.session === this.#session;
  }

  /**
   * Sends an idempotent request, retrying after connection loss until a response arrives.
   * @throws SessionOver if the session ends first.
   */
  async retry<T>(request: () => Promise<T>, signal?: AbortSignal): Promise<T> {
    for (;;) {
      await connected(this.client, signal, () => this.alive);
      if (!this.alive) throw new SessionOver();
      try {
        return await unlessAborted(signal, request());
      } catch (error) {
        if (signal?.aborted || codeOf(error) !== 'ConnectionLoss') throw error;
      }
    }
  }

  /** Joins the queue, waits until this client's node is first, and returns the node's path. */
  async reachFront(data: string, signal?: AbortSignal): Promise<string> {
    let names = await this.#enter(data, signal);
    for (;;) {
      const queue = names.filter((name) => /-\d{10}$/.test(name)).sort((a, b) => numberOf(a) - numberOf(b));
      const place = queue.findIndex((name) => this.#isOurs(name));
      const [before, ours] = [queue[place - 1], queue[place]];
      if (ours === undefined) throw new SessionOver();
      if (before === undefined) return this.#at(ours);
      await this.#change(this.#at(before), signal);
      // List the queue again. The predecessor may have stopped waiting while another client still holds the lock.
      names = await this.#list(signal);
    }
  }

  /** Deletes `node` and any duplicates caused by lost responses. Returns whether `node` still existed. */
  async release(node: string): Promise<boolean> {
    const wasThere = await this.#leave(node);
    if (this.#unsure) await this.abandon();
    return wasThere;
  }

  /** Deletes a node and returns whether it still existed. */
  async #leave(node: string): Promise<boolean> {
    let tries = 0;
    try {
      await this.retry(() => {
        tries++;
        return this.client.delete(node);
      });
      return true;
    } catch (error) {
      if (codeOf(error) === 'SessionExpired') return false;
      // On a retry, 'NoNode' means that the earlier delete succeeded but its response was lost.
      if (codeOf(error) === 'NoNode') return tries > 1;
      throw error;
    }
  }

  /** Deletes all nodes created for this queue position, including nodes whose `create` response was lost. */
  async abandon(): Promise<void> {
    const names = await this.#listAll().catch((error) => {
      // If the parent node or the session is gone, there is nothing to clean up.
      if (codeOf(error) !== 'NoNode' && codeOf(error) !== 'SessionExpired') throw error;
      return [];
    });
    for (const name of names) if (this.#isOurs(name)) await this.#leave(this.#at(name));
  }

  /** Creates this client's node unless an earlier attempt already did, and returns the names of all queued nodes. */
  async #enter(data: string, signal?: AbortSignal): Promise<string[]> {
    for (;;) {
      if (this.#unsure) {
        const names = await this.#listAll(signal).catch((error) => {
          // 'NoNode' means that the parent node does not exist, so the earlier `create` cannot have succeeded.
          if (codeOf(error) !== 'NoNode') throw error;
          return [];
        });
        if (names.some((name) => this.#isOurs(name))) return names;
      }
      // Pipeline both requests. ZooKeeper runs a session's requests in order, so the list includes the new node.
      const both = (): Promise<[PromiseSettledResult<string>, PromiseSettledResult<string[]>]> =>
        Promise.allSettled([
          this.client.create(this.#at(this.#name), data, 'ephemeral-sequential'),
          this.client.children(this.path),
        ]);
      const [made, listed] = await this.retry(both, signal);
      if (made.status === 'fulfilled') return listed.status === 'fulfilled' ? listed.value : this.#list(signal);
      if (codeOf(made.reason) === 'NoNode') await this.#makePath(signal);
      else if (codeOf(made.reason) === 'ConnectionLoss') this.#unsure = true;
      else throw made.reason;
    }
  }

  /** Waits until a node is deleted. A session state change also ends the wait, because the watch may never fire. */
  async #change(node: string, signal?: AbortSignal): Promise<void> {
    const { promise: woken, resolve: wake } = Promise.withResolvers<void>();
    const unsubscribe = onChange(this.client, signal, wake);
    try {
      if (await this.retry(() => this.#watch(node, wake), signal)) await woken;
    } finally {
      unsubscribe();
    }
  }

  /**
   * Watches a node and returns whether it exists. Prefers `get`, because `exists` would leak a watch on a deleted
   * sequential node, which is never recreated.
   */
  async #watch(node: string, wake: () => void): Promise<boolean> {
    if (!this.client.get) return (await this.client.exists(node, wake)) !== undefined;
    try {
      await this.client.get(node, wake);
      return true;
    } catch (error) {
      if (codeOf(error) === 'NoNode') return false;
      throw error;
    }
  }

  async #makePath(signal?: AbortSignal): Promise<void> {
    const parts = this.path.split('/');
    for (let depth = 2; depth <= parts.length; depth++) {
      const make = (): Promise<string> => this.client.create(parts.slice(0, depth).join('/'), '', 'persistent');
      await this.retry(make, signal).catch((error) => {
        if (codeOf(error) !== 'NodeExists') throw error;
      });
    }
  }

  #list(signal?: AbortSignal): Promise<string[]> {
    return this.retry(() => this.client.children(this.path), signal);
  }

  /** Lists the queue after a `sync`, because the client may have reconnected to a server that lags behind. */
  async #listAll(signal?: AbortSignal): Promise<string[]> {
    await this.retry(async () => this.client.sync?.(this.path), signal);
    return this.#list(signal);
  }

  #at(name: string): string {
    return `${this.path}/${name}`;
  }

  #isOurs(name: string): boolean {
    return name.startsWith(this.#name);
  }
}

/** An acquired ZooKeeper lock. */
export class ZooKeeperLock {
  /** The path of the holder's ephemeral node. */
  readonly node: string;
  readonly #contender: Contender;
  readonly #lost = new AbortController();
  readonly #unsubscribe: () => void;
  /** False after a disconnection, until the server confirms that the node still exists. */
  #sure = true;

  constructor(place: Contender, node: string) {
    this.node = node;
    this.#contender = place;
    this.#unsubscribe = place.client.onState((state) => {
      this.#sure = false;
      if (state === 'lost') this.#lose();
      if (state === 'connected') this.confirm().catch(() => {});
    });
  }

  /**
   * Whether the holder can continue its work. The value is false while the session is suspended. Once the lock is lost,
   * the value never becomes true again.
   */
  get held(): boolean {
    return this.#contender.client.state === 'connected' && this.#contender.alive && this.#sure && !this.lost.aborted;
  }

  /**
   * A signal that aborts when the lock is lost. The holder should then stop its work. The signal can fire late, so the
   * store must still check fencing tokens to prevent stale writes.
   */
  get lost(): AbortSignal {
    return this.#lost.signal;
  }

  /**
   * Checks with the server that this client still holds the lock, waiting first if the session is suspended.
   * @returns true if the session is unchanged and the node still exists.
   * @throws the signal's reason if it aborts.
   */
  async confirm(signal?: AbortSignal): Promise<boolean> {
    this.#sure = (await this.#stat(signal)) !== undefined;
    if (!this.#sure) this.#lose();
    return this.held;
  }

  /**
   * Fetches the lock's fencing token, which takes one request. The token is the ID of the transaction that created the
   * node (`czxid`), so it is higher than that of every previous holder.
   * @throws Error if the lock has been lost.
   * @throws the signal's reason if it aborts.
   */
  async fence(signal?: AbortSignal): Promise<bigint> {
    const stat = await this.#stat(signal);
    if (!stat) throw new Error(`The lock ${this.#contender.path} was lost.`);
    return stat.czxid;
  }

  /**
   * Releases the lock. It is safe to call this method after the lock has been lost.
   * @param signal stops the wait for the response. The release continues in the background.
   * @returns false if this client no longer held the lock.
   */
  async release(signal?: AbortSignal): Promise<boolean> {
    this.#unsubscribe();
    this.#sure = false;
    return unlessAborted(signal, this.#contender.release(this.node));
  }

  async #stat(signal?: AbortSignal): Promise<{ readonly czxid: bigint } | undefined> {
    try {
      return await this.#contender.retry(() => this.#contender.client.exists(this.node), signal);
    } catch (error) {
      if (codeOf(error) === 'SessionExpired') return undefined;
      throw error;
    }
  }

  #lose(): void {
    this.#unsubscribe();
    this.#lost.abort(new Error(`The lock ${this.#contender.path} was lost.`));
  }
}

/**
 * Acquires a fair ZooKeeper lock, waiting in its queue if necessary. If the session is lost during the wait, the client
 * rejoins at the back of the queue in its next session.
 * @param path the lock's parent node, which is created if it does not exist.
 * @throws the signal's reason if it aborts. The client's node is then deleted as soon as a server is reachable, or when
 * the session expires.
 */
export async function acquireZooKeeperLock(
  client: LockClient,
  path: string,
  { data = '', signal }: ZooKeeperLockOptions = {},
): Promise<ZooKeeperLock> {
  for (;;) {
    await connected(client, signal);
    const place = new Contender(client, path);
    try {
      return new ZooKeeperLock(place, await place.reachFront(data, signal));
    } catch (error) {
      if (!signal?.aborted && codeOf(error) === 'SessionExpired') continue;
      place.abandon().catch(() => {});
      throw error;
    }
  }
}

/**
 * Waits until the session is connected. The wait ends early if the `worthIt` callback returns false.
 * @throws the signal's reason if it aborts.
 */
async function connected(client: LockClient, signal?: AbortSignal, isNeeded = (): boolean => true): Promise<void> {
  for (;;) {
    signal?.throwIfAborted();
    if (client.state === 'connected' || !isNeeded()) return;
    const { promise: woken, resolve: wake } = Promise.withResolvers<void>();
    const unsubscribe = onChange(client, signal, wake);
    await woken;
    unsubscribe();
  }
}

/**
 * Waits for `work`, unless the signal aborts first.
 * @throws the signal's reason if it aborts.
 */
function unlessAborted<T>(signal: AbortSignal | undefined, work: Promise<T>): Promise<T> {
  if (!signal) return work;
  return new Promise((resolve, reject) => {
    const giveUp = (): void => reject(signal.reason);
    if (signal.aborted) giveUp();
    else signal.addEventListener('abort', giveUp);
    work.then(resolve, reject).finally(() => signal.removeEventListener('abort', giveUp));
  });
}

/** Calls `wake` when the session state changes or the signal aborts. Returns a function that removes the listeners. */
function onChange(client: LockClient, signal: AbortSignal | undefined, wake: () => void): () => void {
  const unsubscribe = client.onState(wake);
  signal?.addEventListener('abort', wake);
  return () => {
    unsubscribe();
    signal?.removeEventListener('abort', wake);
  };
}

/** Returns the ten-digit sequence number that ZooKeeper appends to a name. Only this number determines queue order. */
function numberOf(name: string): number {
  return Number(name.slice(-10));
}

/** Returns an error's ZooKeeper code. */
function codeOf(error: unknown): unknown {
  return (error as { readonly code?: unknown } | null | undefined)?.code;
}
