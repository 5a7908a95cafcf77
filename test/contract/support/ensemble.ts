/** An ensemble as a test uses it: who leads, who writes to it all the time, and whether all of it agrees. */
import assert from 'node:assert/strict';
import { setTimeout as delay } from 'node:timers/promises';
import type { ServerNode } from '../../../src/runtimes/runtime.ts';
import { ifNotFound, requestConsul } from '../../../src/servers/consul/http-api.ts';
import type { Endpoint } from '../../../src/servers/core/admin.ts';
import { adminOf } from '../../../src/servers/registry.ts';
import { errorName, ZooKeeperSession } from '../../../src/servers/zookeeper/connection.ts';
import { zooKeeper } from './server-operations.ts';

/** Kinds of which several are one. */
export type EnsembleKind = 'zookeeper' | 'consul';

/** How names are written into an ensemble, one after the other, and read from each of its servers. */
interface Ledger {
  /** @throws when the server serves nobody */
  open(endpoint: Endpoint): Promise<{ write(name: string): Promise<void>; close(): Promise<void> }>;
  /** All names, as this very server has them. */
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

/** What a server says of itself, within a second. */
export async function roleOf({ endpoint, kind }: ServerNode): Promise<Role> {
  return (
    (
      await adminOf(kind)
        .standing?.(endpoint, 1000)
        .catch(() => undefined)
    )?.role ?? 'silent'
  );
}

/** Resolves with the digest of what all of them have, once they have the same. @throws AssertionError after a minute */
export async function agreed(nodes: readonly ServerNode[]): Promise<string> {
  for (const began = performance.now(); ; await delay(10)) {
    const states = await Promise.all(nodes.map(({ kind, endpoint }) => adminOf(kind).fingerprint(endpoint)));
    const [first = ''] = states;
    if (new Set(states).size === 1) return first;
    assert.ok(performance.now() - began < 60_000, 'they do not agree');
  }
}

/**
 * Asks all of them until their roles are as wanted: there is no other way to hear of an election than to ask.
 * @throws after `limit` ms, with the last roles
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
    if (performance.now() - began > limit) throw new Error(`${what}, after ${limit} ms: ${roles.join(', ')}`);
    await delay(20);
  }
}

/** Resolves with the leader and the others when one leads and all others follow. */
export async function whole(nodes: readonly ServerNode[]): Promise<{ leader: ServerNode; followers: ServerNode[] }> {
  const isWhole = (roles: readonly Role[]): boolean => [...roles].sort().join() === 'follower,follower,leader';
  const roles = await until(nodes, 'one leads and two follow', isWhole);
  const leader = nodes[roles.indexOf('leader')] as ServerNode;
  return { leader, followers: nodes.filter((node) => node !== leader) };
}

/** A client that writes all the time, through whichever server takes it, and remembers what was acknowledged. */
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
   * Resolves when a write is acknowledged that is sent from now on.
   * @returns how long that took, ms
   * @throws after a minute
   */
  async next(): Promise<number> {
    const since = performance.now();
    const { promise, resolve, reject } = Promise.withResolvers<void>();
    const limit = setTimeout(() => reject(new Error('no write is acknowledged any more')), 60_000);
    const waiting = { since, resolve };
    this.#waiting.add(waiting);
    await promise.finally(() => {
      clearTimeout(limit);
      this.#waiting.delete(waiting);
    });
    return performance.now() - since;
  }

  /** Stops writing and proves that each of the servers has all that was acknowledged, and the same as the others. */
  async agreed(): Promise<void> {
    this.#stopped = true;
    await this.#writing;
    // Some write that nobody waits for any more may still arrive.
    await agreed(this.#nodes);
    for (const { id, endpoint } of this.#nodes) {
      const there = new Set(await this.#ledger.names(endpoint));
      const lost = this.acknowledged.filter((name) => !there.has(name));
      assert.deepEqual(lost, [], `${id} has lost what was acknowledged`);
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

  /** Writes through one server until that fails. What was not acknowledged is never written again: it may be there or not. */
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
