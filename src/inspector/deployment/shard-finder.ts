/** Keeps the list of a deployment's shards current, by asking only the nodes that the user has allowed. */

import { hostOf, type ServerUrl } from '../../common/inspector/server-url.ts';
import type { Discovery } from '../../common/protocol/inspector/records.ts';
import type { SecureEndpoint } from '../../servers/core/tls-socket.ts';
import { logIn } from '../../servers/redis/sampler-login.ts';
import { readShards, type Shard } from '../../servers/redis/topology.ts';
import { failureOf } from '../sampling/errors.ts';
import { protectPassword } from '../sampling/target.ts';

export type DiscoveryProblem = 'denied' | 'empty' | 'unanswered';
type Answer = readonly Shard[] | DiscoveryProblem;

const recency = (answer: Answer): number =>
  typeof answer === 'string' ? -1 : answer.reduce((sum, { epoch }) => sum + epoch, 0);

export class ShardFinder {
  /** The latest known shards. They are kept while no node answers. */
  shards: readonly Shard[] = [];
  problem: DiscoveryProblem | undefined;
  /** The address of the node that is asked first. */
  source: string;
  readonly #kind: Discovery['kind'];
  readonly #url: ServerUrl;
  readonly #seed: SecureEndpoint;
  readonly #allowed: Set<string>;
  readonly #connections = new Map<string, Awaited<ReturnType<typeof logIn>>>();
  #turn = 0;

  constructor(kind: Discovery['kind'], url: ServerUrl, seed: SecureEndpoint) {
    this.#kind = kind;
    this.#url = url;
    this.#seed = seed;
    this.source = url.address;
    this.#allowed = new Set([url.address]);
  }

  /** The nodes that the user has not allowed yet, primaries first. */
  get offered(): Discovery['nodes'] {
    const nodes = [
      ...this.shards.map(({ primary }) => ({ address: primary, role: 'primary' as const })),
      ...this.shards.flatMap(({ replicas }) => replicas.map((address) => ({ address, role: 'replica' as const }))),
      ...this.shards.flatMap(({ sentinels }) => sentinels.map((address) => ({ address, role: 'sentinel' as const }))),
    ].filter(({ address }) => address && !this.#allowed.has(address));
    return [...new Map(nodes.map((node) => [node.address, node])).values()];
  }

  allow(addresses: readonly string[]): void {
    for (const address of addresses) this.#allowed.add(address);
  }

  /** The only way from a discovered address to a connection. Returns undefined unless the user has allowed it. */
  endpointOf(address: string): SecureEndpoint | undefined {
    return this.#allowed.has(address)
      ? protectPassword(this.#url, { ...this.#seed, ...hostOf(address, '') })
      : undefined;
  }

  /** @param isInDoubt whether to ask a second node even if the first answers, because it may have missed a failover */
  async refresh(isInDoubt: boolean): Promise<void> {
    let answer = await this.#ask(this.source);
    const other = isInDoubt || typeof answer === 'string' ? this.#nextPeer() : undefined;
    if (other) {
      const second = await this.#ask(other);
      if (recency(second) > recency(answer)) [this.source, answer] = [other, second];
    }
    for (const address of this.#connections.keys()) if (address !== this.source) this.#disconnect(address);
    this.problem = typeof answer === 'string' ? answer : undefined;
    if (typeof answer !== 'string') this.shards = answer;
  }

  close(): void {
    this.#allowed.clear();
    for (const address of this.#connections.keys()) this.#disconnect(address);
  }

  #nextPeer(): string | undefined {
    const nodes = this.shards.flatMap(({ primary, replicas, sentinels }) =>
      this.#kind === 'sentinel' ? sentinels : [primary, ...replicas],
    );
    const peers = [...new Set([...nodes, this.#url.address])].filter(
      (address) => address !== this.source && this.#allowed.has(address),
    );
    return peers[this.#turn++ % peers.length];
  }

  async #ask(address: string): Promise<Answer> {
    const endpoint = this.endpointOf(address);
    if (!endpoint) return 'unanswered';
    try {
      const redis = this.#connections.get(address) ?? (await logIn(endpoint));
      this.#connections.set(address, redis);
      const shards = await readShards(redis, this.#kind, this.#url.primary?.name);
      if (shards.length === 0) return 'empty';
      if (this.#kind === 'cluster' || address === this.#url.address) return shards;
      // Another Sentinel may monitor a different set of primaries than the one that the user chose.
      return this.shards.map((known) => shards.find(({ name }) => name === known.name) ?? known);
    } catch (error) {
      if (failureOf(error) === 'privilege') return 'denied';
      this.#disconnect(address);
      return 'unanswered';
    } finally {
      if (!this.#allowed.has(address)) this.#disconnect(address);
    }
  }

  #disconnect(address: string): void {
    this.#connections.get(address)?.disconnect();
    this.#connections.delete(address);
  }
}
