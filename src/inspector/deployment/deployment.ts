/**
 * Inspects a Redis Cluster or the primaries of a Sentinel. Each shard is one server of the Inspector, and keeps its ID
 * when its primary changes. Its known locks are then read from the new primary, so none is duplicated or left behind.
 */
import { setTimeout as delay } from 'node:timers/promises';
import { isDeepStrictEqual } from 'node:util';
import type { ServerUrl } from '../../common/inspector/server-url.ts';
import type { Discovery, ServerRecord } from '../../common/protocol/inspector/records.ts';
import { registerPassword } from '../../common/redaction/process-secrets.ts';
import type { Limitation } from '../../servers/core/sampler.ts';
import type { SecureEndpoint } from '../../servers/core/tls-socket.ts';
import type { Shard } from '../../servers/redis/topology.ts';
import type { Inspector } from '../inspector.ts';
import { protectPassword } from '../sampling/target.ts';
import { type MonitoredServer, ServerMonitor } from '../server-monitor.ts';
import { atPrimary, discoveryLimitation, failingOver, notContacted, notFollowed } from './messages.ts';
import { ShardFinder } from './shard-finder.ts';

/** The pause between requests for the shards. Frequent denied requests would flood the server's ACL log. */
const pauseMs = { usual: 1000, denied: 5000 } as const;

export interface DeploymentOptions {
  readonly inspector: Inspector;
  readonly kind: Discovery['kind'];
  readonly url: ServerUrl;
  /** The node that the user specified. It has already been added to the Inspector. */
  readonly seed: MonitoredServer;
  /** Adds a server to the Inspector and returns its ID, or undefined if there is no room. */
  addServer(address: string): string | undefined;
}

interface Member {
  readonly id: string;
  address: string;
  /** Undefined for a Sentinel, and for the given cluster node until the primaries are followed. */
  shard?: Shard | undefined;
  endpoint?: SecureEndpoint | undefined;
  monitor?: ServerMonitor | undefined;
  status: Partial<ServerRecord>;
  published?: Partial<ServerRecord>;
}

export class Deployment {
  readonly #options: DeploymentOptions;
  readonly #finder: ShardFinder;
  /** Has the ID of the given node, and carries the notices about the whole deployment. */
  readonly #root: Member;
  readonly #closed = new AbortController();
  #members: Member[];
  #primaryPassword: string | undefined;
  #isFollowing = false;
  #isFull = false;

  constructor(options: DeploymentOptions) {
    const { kind, url, seed } = options;
    this.#options = options;
    this.#finder = new ShardFinder(kind, url, seed.endpoints()[0] as SecureEndpoint);
    this.#root = { id: seed.id, address: url.address, status: {} };
    this.#members = [this.#root];
    this.#primaryPassword = seed.primaryPassword;
  }

  /** Lists the nodes, and returns the addresses that need the user's consent. */
  async discover(): Promise<string[]> {
    const isInDoubt = this.#members.some(
      ({ status }) => status.error || status.limitations?.some(({ code }) => code === 'replica'),
    );
    await this.#finder.refresh(isInDoubt);
    return this.#finder.offered.map(({ address }) => address);
  }

  /** Records the user's consent. It takes effect in the next call to `update`. */
  allow(addresses: readonly string[], primaryPassword = this.#primaryPassword): void {
    registerPassword(primaryPassword);
    this.#primaryPassword = primaryPassword;
    this.#finder.allow(addresses);
    this.#isFollowing = true;
  }

  /** Whether this deployment already inspects everything that the other would. */
  covers(other: Deployment): boolean {
    const identities = (one: Deployment): string[] =>
      one.#finder.shards.map(({ nodeId, primary }) => `${nodeId} ${primary} ${Number(one.#options.url.database ?? 0)}`);
    const [ours, theirs] = [identities(this), identities(other)];
    return other !== this && this.#isFollowing && theirs.length > 0 && theirs.every((one) => ours.includes(one));
  }

  /** Gives each shard a monitor at its primary. Resolves when each new monitor has reported a sample or an error. */
  async update(): Promise<void> {
    if (this.#closed.signal.aborted) return;
    if (this.#isFollowing) this.#assignShards();
    await Promise.all(this.#members.map((member) => this.#connect(member)));
  }

  /** Follows changes, and resolves when the deployment is closed. */
  async run(): Promise<void> {
    const { signal } = this.#closed;
    while (!signal.aborted) {
      await delay(pauseMs[this.#finder.problem === 'denied' ? 'denied' : 'usual'], undefined, { signal }).catch(
        () => {},
      );
      await this.discover();
      // An unreachable primary must not delay the others.
      void this.update();
    }
  }

  async refresh(): Promise<void> {
    await Promise.all(this.#members.map(({ monitor }) => monitor?.refresh()));
  }

  async close(): Promise<void> {
    this.#closed.abort();
    this.#finder.close();
    await Promise.all(this.#members.map(({ monitor }) => monitor?.close()));
  }

  #assignShards(): void {
    const { inspector, kind, addServer } = this.#options;
    const root = this.#root;
    const free = [...this.#finder.shards];
    // A failover keeps a shard's name, and resharding keeps its primary.
    const indexOf = ({ shard }: Member): number =>
      free.findIndex(({ name, primary, isOwn }) => (shard ? name === shard.name || primary === shard.primary : isOwn));
    if (kind === 'cluster') [root.shard] = free.splice(Math.max(0, indexOf(root)), 1);
    const members = [root];
    for (const member of this.#members.slice(1)) {
      const index = indexOf(member);
      if (index >= 0) {
        [member.shard] = free.splice(index, 1);
        members.push(member);
      } else {
        void member.monitor?.close();
        inspector.removeServer(member.id);
      }
    }
    this.#isFull = false;
    for (const shard of free) {
      const id = addServer(shard.primary);
      if (id) members.push({ id, shard, address: shard.primary, status: {} });
      else this.#isFull = true;
    }
    this.#members = members;
  }

  #endpointOf({ address, shard }: Member): SecureEndpoint | undefined {
    const endpoint = this.#finder.endpointOf(address);
    const [user, password] = [this.#options.url.primary?.user, this.#primaryPassword];
    if (!endpoint || !shard || this.#options.kind === 'cluster') return endpoint;
    return protectPassword(this.#options.url, {
      ...endpoint,
      ...(user ? { user: user === 'default' ? '' : user } : {}),
      ...(password ? { password } : {}),
    });
  }

  async #connect(member: Member): Promise<void> {
    const { inspector, seed } = this.#options;
    member.address = member.shard?.primary ?? this.#finder.source;
    const endpoint = this.#endpointOf(member);
    if (endpoint && isDeepStrictEqual(endpoint, member.endpoint)) return this.#publish(member);
    void member.monitor?.close();
    member.monitor = undefined;
    member.endpoint = endpoint;
    member.status = { state: 'connecting', error: endpoint ? undefined : notContacted(member.address) };
    this.#publish(member);
    if (!endpoint) return;
    const monitor = new ServerMonitor(inspector, { ...seed, id: member.id, endpoints: () => [endpoint] }, (change) => {
      member.status = { ...member.status, ...change };
      this.#publish(member);
    });
    member.monitor = monitor;
    await monitor.refresh();
    // A failure is reported in the server's record.
    await monitor.proceed().catch(() => {});
  }

  #limitationsOf(member: Member): Limitation[] {
    const { kind, url, seed } = this.#options;
    const {
      shard,
      status: { limitations = [] },
    } = member;
    const problem = member === this.#root && (this.#finder.problem ?? (this.#isFull && 'full'));
    const notices = problem ? [discoveryLimitation(problem, kind, url.user)] : [];
    if (shard?.isFailing) notices.push(failingOver);
    if (shard) return [...notices, ...limitations.filter(({ code }) => code !== 'cluster-node')];
    if (kind === 'cluster') return [...notices, ...limitations];
    return [...notices, ...(this.#members.length > 1 ? [] : [notFollowed]), ...(seed.limitations ?? [])];
  }

  #publish(member: Member): void {
    const { inspector, kind } = this.#options;
    const { id, address, shard, status } = member;
    const isRoot = member === this.#root;
    const nodes = isRoot ? this.#finder.offered : [];
    const record: Partial<ServerRecord> = {
      ...status,
      address,
      error: status.error && shard?.primary ? atPrimary(status.error, kind) : status.error,
      limitations: this.#limitationsOf(member),
      label: kind === 'sentinel' ? (shard?.name ?? 'Sentinel') : undefined,
      discoveredBy: isRoot ? undefined : this.#root.id,
      discovery: nodes.length > 0 ? { kind, following: this.#isFollowing, nodes } : undefined,
    };
    if (isDeepStrictEqual(record, member.published)) return;
    member.published = record;
    inspector.updateServer(id, record);
  }
}
