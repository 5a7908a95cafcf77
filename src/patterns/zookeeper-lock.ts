/**
 * A lock on ZooKeeper: a queue of ephemeral sequential nodes, in which each waits only for the one before it.
 *
 * Sources: "ZooKeeper Recipes and Solutions", Locks, https://zookeeper.apache.org/doc/current/recipes.html; the guid in the
 * name, by which a node is found again whose making was not answered, is the protection mode of Apache Curator,
 * https://curator.apache.org/apidocs/org/apache/curator/framework/api/CreateBuilder.html ("withProtection").
 *
 * What it promises: first come, first served; one client is woken a release; the lock of a holder that dies is free when
 * its session ends. Whatever answers were lost, no node of ours stays behind that nobody gives back.
 *
 * Under which conditions: `LockClient.state` is true. Of a single server it can be; in an ensemble a follower that is cut off
 * from its leader still answers reads for a while, and a client that goes by its answers is 'connected' when the leader has
 * ended the session.
 *
 * Where it is not enough: a holder that is frozen, or that no server hears, learns of its loss when it looks at its clock, and
 * until then may write beside the next holder; only a fence that the store checks keeps it out (`fenced-write.ts`).
 */
import { randomBytes } from 'node:crypto';

/** What the lock needs of a client of ZooKeeper. Requests are sent in order, and never twice by the client; each ends. */
export interface LockClient {
  /**
   * By a monotonic clock: 'suspended' while the connection is broken or silent, 'lost' when the server says so or none was
   * heard for the session timeout. A client that believes in a silent connection for ever will not do.
   */
  readonly state: 'connected' | 'suspended' | 'lost';
  /** Another after each loss. */
  readonly session: string;
  onState(listener: (state: 'connected' | 'suspended' | 'lost') => void): () => void;
  create(path: string, data: string, mode: 'persistent' | 'ephemeral-sequential'): Promise<string>;
  delete(path: string): Promise<void>;
  exists(path: string, watch?: () => void): Promise<{ readonly czxid: bigint } | undefined>;
  children(path: string): Promise<string[]>;
  /** Reads a node; where it is missing, rejects with 'NoNode' and watches nothing. Without it `exists` has to do, which does. */
  get?(path: string, watch?: () => void): Promise<unknown>;
  /** Has the server catch up with its leader. Without it a server that lags may hide a node of ours until the lock's release. */
  sync?(path: string): Promise<void>;
}

export interface ZooKeeperLockOptions {
  /** What our node holds, for those who look at the queue: who waits. */
  readonly data?: string;
  /** Gives up the wait, also for an answer. */
  readonly signal?: AbortSignal;
}

/** Our session is over, and our node goes with it; named as a client names it. */
class SessionOver extends Error {
  readonly code = 'SessionExpired';
}

/** Names of our nodes begin with it: random, so that nobody else's do. */
const us = randomBytes(8).toString('hex');
let places = 0;

/** A place in the queue, for as long as the session that it was taken in. */
class Place {
  readonly client: LockClient;
  readonly path: string;
  readonly #session: string;
  /** Tells our node from all others. Another in each session: the node of the one before may still be there, and goes. */
  readonly #name = `${us}-${places++}-lock-`;
  /** The answer to the making of a node was lost: there may be more of ours than one. */
  #unsure = false;

  constructor(client: LockClient, path: string) {
    this.client = client;
    this.path = path;
    this.#session = client.session;
  }

  get alive(): boolean {
    return this.client.state !== 'lost' && this.client.session === this.#session;
  }

  /** Makes a request that does no harm twice, until it is answered. @throws SessionOver */
  async ask<T>(request: () => Promise<T>, signal?: AbortSignal): Promise<T> {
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

  /** Waits in the queue. @returns the path of our node, once it is the first */
  async reachFront(data: string, signal?: AbortSignal): Promise<string> {
    let names = await this.#enter(data, signal);
    for (;;) {
      const queue = names.filter((name) => /-\d{10}$/.test(name)).sort((a, b) => numberOf(a) - numberOf(b));
      const place = queue.findIndex((name) => this.#isOurs(name));
      const [before, ours] = [queue[place - 1], queue[place]];
      if (ours === undefined) throw new SessionOver();
      if (before === undefined) return this.#at(ours);
      await this.#change(this.#at(before), signal);
      // Whoever was before us may have given up while another still holds the lock: the list decides, not the event.
      names = await this.#list(signal);
    }
  }

  /** Removes our node, and each other of ours that was made because we did not hear of it. @returns whether it was there */
  async giveBack(node: string): Promise<boolean> {
    const wasThere = await this.#leave(node);
    if (this.#unsure) await this.abandon();
    return wasThere;
  }

  /** Removes a node. @returns whether it was there until then */
  async #leave(node: string): Promise<boolean> {
    let tries = 0;
    try {
      await this.ask(() => {
        tries++;
        return this.client.delete(node);
      });
      return true;
    } catch (error) {
      if (codeOf(error) === 'SessionExpired') return false;
      // After a try without an answer it was us who removed it.
      if (codeOf(error) === 'NoNode') return tries > 1;
      throw error;
    }
  }

  /** Removes our nodes wherever they are in the queue, also those whose making was not answered. */
  async abandon(): Promise<void> {
    const names = await this.#listAll().catch((error) => {
      // No queue, or no session: nothing of ours is left.
      if (codeOf(error) !== 'NoNode' && codeOf(error) !== 'SessionExpired') throw error;
      return [];
    });
    for (const name of names) if (this.#isOurs(name)) await this.#leave(this.#at(name));
  }

  /** Makes our node, just once. @returns the queue with it */
  async #enter(data: string, signal?: AbortSignal): Promise<string[]> {
    for (;;) {
      if (this.#unsure) {
        const names = await this.#listAll(signal).catch((error) => {
          // No queue yet: what was lost is the request, not the answer.
          if (codeOf(error) !== 'NoNode') throw error;
          return [];
        });
        if (names.some((name) => this.#isOurs(name))) return names;
      }
      // A server carries out the requests of a session in order, so both can be sent at once: the list has our node.
      const both = (): Promise<[PromiseSettledResult<string>, PromiseSettledResult<string[]>]> =>
        Promise.allSettled([
          this.client.create(this.#at(this.#name), data, 'ephemeral-sequential'),
          this.client.children(this.path),
        ]);
      const [made, listed] = await this.ask(both, signal);
      if (made.status === 'fulfilled') return listed.status === 'fulfilled' ? listed.value : this.#list(signal);
      if (codeOf(made.reason) === 'NoNode') await this.#makePath(signal);
      else if (codeOf(made.reason) === 'ConnectionLoss') this.#unsure = true;
      else throw made.reason;
    }
  }

  /** Waits until a node goes, or may have gone unseen. */
  async #change(node: string, signal?: AbortSignal): Promise<void> {
    const { promise: woken, resolve: wake } = Promise.withResolvers<void>();
    const deaf = onChange(this.client, signal, wake);
    try {
      if (await this.ask(() => this.#watch(node, wake), signal)) await woken;
    } finally {
      deaf();
    }
  }

  /** @returns whether it is there, and watched; what has just gone must not leave a watch behind, for it never comes back */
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
      await this.ask(make, signal).catch((error) => {
        if (codeOf(error) !== 'NodeExists') throw error;
      });
    }
  }

  #list(signal?: AbortSignal): Promise<string[]> {
    return this.ask(() => this.client.children(this.path), signal);
  }

  /** With all that was done when it is asked for: the server that we have come to may not know of it yet. */
  async #listAll(signal?: AbortSignal): Promise<string[]> {
    await this.ask(async () => this.client.sync?.(this.path), signal);
    return this.#list(signal);
  }

  #at(name: string): string {
    return `${this.path}/${name}`;
  }

  #isOurs(name: string): boolean {
    return name.startsWith(this.#name);
  }
}

/** A lock that was won. */
export class ZooKeeperLock {
  /** Path of our node. */
  readonly node: string;
  readonly #place: Place;
  readonly #lost = new AbortController();
  readonly #deaf: () => void;
  /** Our node was seen since the connection was last broken. */
  #sure = true;

  constructor(place: Place, node: string) {
    this.node = node;
    this.#place = place;
    this.#deaf = place.client.onState((state) => {
      this.#sure = false;
      if (state === 'lost') this.#lose();
      if (state === 'connected') this.confirm().catch(() => {});
    });
  }

  /** Whether the work may go on at this moment: not while the session is suspended, and never again once it was lost. */
  get held(): boolean {
    return this.#place.client.state === 'connected' && this.#place.alive && this.#sure && !this.lost.aborted;
  }

  /** Aborted when the lock is lost: stop the work. It may come late; writes are kept out by the fence alone. */
  get lost(): AbortSignal {
    return this.#lost.signal;
  }

  /**
   * Waits while the session is suspended.
   * @param signal ends the wait
   * @returns whether the lock is still ours: same session, our node still there
   * @throws the signal's reason
   */
  async confirm(signal?: AbortSignal): Promise<boolean> {
    this.#sure = (await this.#stat(signal)) !== undefined;
    if (!this.#sure) this.#lose();
    return this.held;
  }

  /**
   * The fencing token, which costs a request: the transaction that made our node, higher than that of every holder before.
   * @param signal ends the wait for it
   * @throws Error when the lock is lost; the signal's reason
   */
  async fence(signal?: AbortSignal): Promise<bigint> {
    const stat = await this.#stat(signal);
    if (!stat) throw new Error(`The lock ${this.#place.path} is lost.`);
    return stat.czxid;
  }

  /**
   * Gives the lock up; harmless when it was lost.
   * @param signal ends only the wait for the reply; the release continues in the background
   * @returns false when it was not ours any more
   */
  async release(signal?: AbortSignal): Promise<boolean> {
    this.#deaf();
    this.#sure = false;
    return unlessAborted(signal, this.#place.giveBack(this.node));
  }

  async #stat(signal?: AbortSignal): Promise<{ readonly czxid: bigint } | undefined> {
    try {
      return await this.#place.ask(() => this.#place.client.exists(this.node), signal);
    } catch (error) {
      if (codeOf(error) === 'SessionExpired') return undefined;
      throw error;
    }
  }

  #lose(): void {
    this.#deaf();
    this.#lost.abort(new Error(`The lock ${this.#place.path} is lost.`));
  }
}

/**
 * Waits for the lock `path`, a node that is made where it is missing. When the session is lost meanwhile, it begins anew at
 * the end of the queue in the next one.
 * @throws the signal's reason when the wait is given up; our node goes as soon as a server hears of that, or with its session
 */
export async function acquireZooKeeperLock(
  client: LockClient,
  path: string,
  { data = '', signal }: ZooKeeperLockOptions = {},
): Promise<ZooKeeperLock> {
  for (;;) {
    await connected(client, signal);
    const place = new Place(client, path);
    try {
      return new ZooKeeperLock(place, await place.reachFront(data, signal));
    } catch (error) {
      if (!signal?.aborted && codeOf(error) === 'SessionExpired') continue;
      place.abandon().catch(() => {});
      throw error;
    }
  }
}

/** Waits until the session is connected, for as long as it is worth it. @throws the signal's reason */
async function connected(client: LockClient, signal?: AbortSignal, worthIt = (): boolean => true): Promise<void> {
  for (;;) {
    signal?.throwIfAborted();
    if (client.state === 'connected' || !worthIt()) return;
    const { promise: woken, resolve: wake } = Promise.withResolvers<void>();
    const deaf = onChange(client, signal, wake);
    await woken;
    deaf();
  }
}

/** Resolves as `work` does, unless the signal comes before that. @throws its reason */
function unlessAborted<T>(signal: AbortSignal | undefined, work: Promise<T>): Promise<T> {
  if (!signal) return work;
  return new Promise((resolve, reject) => {
    const giveUp = (): void => reject(signal.reason);
    if (signal.aborted) giveUp();
    else signal.addEventListener('abort', giveUp);
    work.then(resolve, reject).finally(() => signal.removeEventListener('abort', giveUp));
  });
}

/** Calls `wake` when the session changes its state or the wait is given up, until the answer is called. */
function onChange(client: LockClient, signal: AbortSignal | undefined, wake: () => void): () => void {
  const deaf = client.onState(wake);
  signal?.addEventListener('abort', wake);
  return () => {
    deaf();
    signal?.removeEventListener('abort', wake);
  };
}

/** The ten digits that ZooKeeper puts after the name: they alone say who came first. */
function numberOf(name: string): number {
  return Number(name.slice(-10));
}

/** ZooKeeper's name of an error. */
function codeOf(error: unknown): unknown {
  return (error as { readonly code?: unknown } | null | undefined)?.code;
}
