/** Helpers for ensemble tests: finding the leader, writing in the background and checking convergence. */
import assert from 'node:assert/strict';
import { setTimeout as delay } from 'node:timers/promises';
import { ifNotFound, requestConsul } from '../../../src/servers/consul/http-api.ts';
import type { Endpoint } from '../../../src/servers/core/admin.ts';
import { adminOf } from '../../../src/servers/registry.ts';
import type { ServerNode } from '../../../src/servers/runtimes/runtime.ts';
import { errorName, ZooKeeperSession } from '../../../src/servers/zookeeper/connection.ts';
import { zooKeeper } from './server-operations.ts';

/** Server types that run as an ensemble. */
export type EnsembleKind = 'zookeeper' | 'consul';

/** Writes names to an ensemble sequentially and reads them back from individual servers. */
interface Ledger {
  /** @throws if the server is not serving clients. */
  open(endpoint: Endpoint): Promise<{ write(name: string): Promise<void>; close(): Promise<void> }>;
  /** Returns all names in this server's local copy of the data. */
  names(endpoint: Endpoint): Promise<readonly string[]>;
}

export const ledgers: Record<EnsembleKind, Ledger> = {
  zookeeper: {
    open: async (endpoint) => {
      const session = await ZooKeeperSession.open(endpoint, 1000);
      await session.create('/journal', '', 'persistent').catch(async (error) => {
        if (errorName(error) === 'NODE_EXISTS') return;
        await session.close();
        throw error;
      });
      return {
        write: async (name) => void (await session.create(`/journal/${name}`, '', 'persistent')),
        close: () => session.close(),
      };
    },
    names: (endpoint) => zooKeeper(endpoint, (session) => session.children('/journal')),
  },
  consul: {
    open: async (endpoint) => ({
      write: async (name) =>
        void (await requestConsul(endpoint, `/v1/kv/journal/${name}`, { method: 'PUT', body: name })),
      close: async () => {},
    }),
    names: async (endpoint) => {
      const { body } = await requestConsul<string[]>(endpoint, '/v1/kv/journal/?keys&stale').catch(ifNotFound([]));
      return body.map((key) => key.replace('journal/', ''));
    },
  },
};

export type Role = 'leader' | 'follower' | 'undecided' | 'silent';

/** Returns the role that a server reports, or 'silent' if it does not respond within a second. */
export async function roleOf({ endpoint, kind }: ServerNode): Promise<Role> {
  return (
    (
      await adminOf(kind)
        .standing?.(endpoint, 1000)
        .catch(() => undefined)
    )?.role ?? 'silent'
  );
}

/**
 * Waits until all servers have the same fingerprint, and returns it.
 * @throws AssertionError if they have not converged after a minute.
 */
export async function agreed(nodes: readonly ServerNode[]): Promise<string> {
  for (const began = performance.now(); ; await delay(10)) {
    const states = await Promise.all(nodes.map(({ kind, endpoint }) => adminOf(kind).fingerprint(endpoint)));
    const [first = ''] = states;
    if (new Set(states).size === 1) return first;
    assert.ok(performance.now() - began < 60_000, 'the servers did not converge');
  }
}

/**
 * Polls the servers until their roles satisfy `wanted`. Polling is the only way to detect an election.
 * @throws Error with the latest roles after `limit` milliseconds.
 */
export async function until(
  nodes: readonly ServerNode[],
  what: string,
  wanted: (roles: readonly Role[]) => boolean,
  limit = 60_000,
): Promise<readonly Role[]> {
  const began = performance.now();
  for (;;) {
    const roles = await Promise.all(nodes.map(roleOf));
    if (wanted(roles)) return roles;
    if (performance.now() - began > limit)
      throw new Error(`Timed out after ${limit} ms waiting until ${what}. Roles: ${roles.join(', ')}`);
    await delay(20);
  }
}

/** Waits until the ensemble has one leader and two followers, and returns them. */
export async function whole(nodes: readonly ServerNode[]): Promise<{ leader: ServerNode; followers: ServerNode[] }> {
  const isWhole = (roles: readonly Role[]): boolean => [...roles].sort().join() === 'follower,follower,leader';
  const roles = await until(nodes, 'there is one leader and two followers', isWhole);
  const leader = nodes[roles.indexOf('leader')] as ServerNode;
  return { leader, followers: nodes.filter((node) => node !== leader) };
}

/** A client that writes continuously through any available server and records which writes were acknowledged. */
export class Journal {
  readonly acknowledged: string[] = [];
  readonly #nodes: readonly ServerNode[];
  readonly #ledger: Ledger;
  readonly #waiting = new Set<{ readonly since: number; readonly resolve: () => void }>();
  #writing: Promise<void> = Promise.resolve();
  #stopped = false;
  #writes = 0;

  private constructor(kind: EnsembleKind, nodes: readonly ServerNode[]) {
    this.#ledger = ledgers[kind];
    this.#nodes = nodes;
  }

  static async begin(kind: EnsembleKind, nodes: readonly ServerNode[]): Promise<Journal> {
    const journal = new Journal(kind, nodes);
    journal.#writing = journal.#write();
    await journal.next();
    return journal;
  }

  /**
   * Waits until a write sent after this call is acknowledged.
   * @returns the elapsed time in milliseconds.
   * @throws Error if no such write is acknowledged within a minute.
   */
  async next(): Promise<number> {
    const since = performance.now();
    const { promise, resolve, reject } = Promise.withResolvers<void>();
    const limit = setTimeout(() => reject(new Error('no write was acknowledged within a minute')), 60_000);
    const waiting = { since, resolve };
    this.#waiting.add(waiting);
    await promise.finally(() => {
      clearTimeout(limit);
      this.#waiting.delete(waiting);
    });
    return performance.now() - since;
  }

  /** Stops writing, then checks that the servers converge and that each has every acknowledged write. */
  async agreed(): Promise<void> {
    this.#stopped = true;
    await this.#writing;
    // An abandoned write may still be in flight.
    await agreed(this.#nodes);
    for (const { id, endpoint } of this.#nodes) {
      const stored = new Set(await this.#ledger.names(endpoint));
      const lost = this.acknowledged.filter((name) => !stored.has(name));
      assert.deepEqual(lost, [], `${id} lost acknowledged writes`);
    }
  }

  async stop(): Promise<void> {
    this.#stopped = true;
    await this.#writing;
  }

  async #write(): Promise<void> {
    for (let turn = 0; !this.#stopped; turn += 1) {
      const node = this.#nodes[turn % this.#nodes.length] as ServerNode;
      const role = await roleOf(node);
      if (role === 'leader' || role === 'follower') await this.#writeTo(node).catch(() => {});
      else await delay(10);
    }
  }

  /**
   * Writes through one server until a write fails. An unacknowledged write is never retried, because it may have been
   * applied.
   */
  async #writeTo({ endpoint }: ServerNode): Promise<void> {
    const session = await this.#ledger.open(endpoint);
    try {
      while (!this.#stopped) {
        const began = performance.now();
        const name = `${this.#writes++}`;
        await session.write(name);
        this.acknowledged.push(name);
        for (const { since, resolve } of this.#waiting) if (since <= began) resolve();
        await delay(5);
      }
    } finally {
      await session.close();
    }
  }
}
