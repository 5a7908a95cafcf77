/** Controls a registry cluster in a scene: tracks its leader, registers addresses and performs lookups. */
import { setTimeout as delay } from 'node:timers/promises';
import type { ServerState } from '../../../common/protocol/history.ts';
import { waitTimeoutError } from '../../../engine/recording/wait-timeout.ts';
import { ProcessTracker } from '../../../engine/search/workload/process-tracker.ts';
import type { Operation, Stage } from '../../../engine/stage/stage.ts';
import { waitForEvent } from '../services/wait-for-events.ts';
import { clientOf, hasAddress, type Registry, roleKey } from './registry.ts';

/** The delay before retrying a lookup that returned 'unknown'. */
const retryIntervalMs = 200;

/** The maximum number of registration attempts during a leader election. */
const registrations = 20;

type ReportedState = Pick<ServerState, 'service' | 'key' | 'value'>;

/** The servers that can still reach each other while the old leader is isolated. */
export interface Majority {
  readonly leader: string;
  readonly members: readonly string[];
  /** Resolves when the members' clients have reconnected. A server disconnects all clients when it loses its leader. */
  readonly back: Promise<unknown>;
}

export class EnsembleHarness {
  readonly #stage: Stage;
  readonly #registry: Registry;
  readonly #tracker: ProcessTracker;
  /** The targets of all active faults. */
  readonly #faulted = new Set<string>();
  readonly leader: string;
  readonly followers: readonly string[];

  private constructor(stage: Stage, registry: Registry, leader: string) {
    this.#stage = stage;
    this.#registry = registry;
    this.#tracker = new ProcessTracker(stage);
    stage.listen((event) => {
      if (event.type !== 'fault') return;
      if (event.phase === 'begin') this.#faulted.add(event.target);
      else this.#faulted.delete(event.target);
    });
    this.leader = leader;
    this.followers = registry.servers.filter((server) => server !== leader);
  }

  /** Registers the initial address and waits for it to reach every server. */
  static async start(stage: Stage, registry: Registry): Promise<EnsembleHarness> {
    const { service } = await stage.waitForState(
      'a leader is elected',
      (state) => state.key === roleKey && state.value === 'leader',
    );
    const ensemble = new EnsembleHarness(stage, registry, service);
    await ensemble.register('10.0.0.1:8080', service, registry.servers);
    return ensemble;
  }

  /** Calls {@link start}, and makes each client look up the address once. */
  static async begin(stage: Stage, registry: Registry): Promise<EnsembleHarness> {
    const ensemble = await EnsembleHarness.start(stage, registry);
    await Promise.all(registry.servers.map((server) => ensemble.lookup(server)));
    return ensemble;
  }

  /** Registers an address through one server, and waits until every server in `known` reports it. */
  async register(address: string, through: string, known: readonly string[]): Promise<void> {
    await this.#stage.client('payments').ask('register', { address, through }).ok();
    await Promise.all(known.map((server) => this.waitForAddress(server, address)));
  }

  /**
   * Registers a new address through a server that has no active fault, retrying on failure. Resolves when any server
   * reports the address, because only then does the checker consider the old one stale.
   */
  async move(address: string): Promise<void> {
    const payments = this.#stage.client('payments');
    // A request that a follower forwards to an isolated leader would hang.
    if (this.#faulted.has(this.leader)) await Promise.race([this.waitForNewLeader(), this.#waitForOriginalLeader()]);
    for (let i = 0; i < registrations; i += 1) {
      const through = this.#registry.servers.find((server) => !this.#faulted.has(server));
      if ((await payments.ask('register', { address, through }).done).type === 'ok') break;
    }
    await Promise.race(this.#registry.servers.map((server) => this.waitForAddress(server, address)));
  }

  /** Waits until a server reports the address. */
  async waitForAddress(server: string, address: string): Promise<void> {
    const matches = (state: ReportedState): boolean =>
      state.service === server && state.key === this.#registry.registered && state.value === address;
    await this.#stage.waitForState(`${server} has ${address}`, matches);
  }

  /** Starts a lookup on the client that is connected to `server`. */
  startLookup(server: string): Operation {
    return this.#stage.client(clientOf(server)).ask('lookup', { service: 'payments' });
  }

  /** Waits until all processes are up, performs a lookup, and returns whether it produced an address. */
  async lookup(server: string): Promise<boolean> {
    await this.#tracker.allUp();
    const { type, value } = await this.startLookup(server).done;
    return type === 'ok' && hasAddress(value);
  }

  /**
   * Retries a lookup until the server's client returns an address.
   * @throws HumanError 'scene-stuck' if the time limit is exceeded.
   */
  async lookupUntilAnswered(server: string): Promise<void> {
    const { limit, signal } = this.#stage.bounds;
    for (const began = performance.now(); !(await this.lookup(server)); ) {
      if (performance.now() - began > limit) throw waitTimeoutError(`${clientOf(server)} finds payments again`, limit);
      await delay(retryIntervalMs, undefined, { signal });
    }
  }

  /**
   * Freezes the leader while its followers have requests in flight. A leader with no recent messages from its followers
   * steps down as soon as it resumes. The buffered requests make the followers appear to be still connected.
   */
  async freezeLeader(): Promise<void> {
    const stage = this.#stage;
    if (stage.faultless) return;
    const payments = stage.client('payments');
    const asking = this.followers.map((through) => payments.ask('confirm', { through }));
    await Promise.all(this.followers.map((server, i) => asking[i]?.sent(server)));
    await stage.fault('freeze', this.leader);
    await Promise.all(asking.map((operation) => operation.done));
  }

  /**
   * Isolates the leader, waits for the remaining servers to elect a new leader, and returns those servers. If faults
   * are disabled, this method returns the whole cluster with its original leader.
   */
  async replaceLeader(): Promise<Majority> {
    const stage = this.#stage;
    if (stage.faultless) return { leader: this.leader, members: this.#registry.servers, back: Promise.resolve() };
    const members = this.followers;
    const back = this.#registry.hasSessions
      ? Promise.all(members.map((server) => stage.client(clientOf(server)).connects(server)))
      : Promise.resolve();
    // Avoid an unhandled rejection if the scene ends or fails before awaiting this promise.
    back.catch(() => {});
    await stage.fault('cut', this.leader);
    return { leader: await this.waitForNewLeader(), members, back };
  }

  /** Waits until a different server becomes the leader, and returns its ID. */
  async waitForNewLeader(): Promise<string> {
    const isNew = (state: ReportedState): boolean =>
      state.key === roleKey && state.value === 'leader' && state.service !== this.leader;
    const { service } = await this.#stage.waitForState('a new leader is elected', isNew);
    return service;
  }

  /**
   * Waits until the original leader is reachable and is leading the cluster. That server may remain the leader during a
   * short partition, or it may be reelected after a long partition.
   */
  #waitForOriginalLeader(): Promise<void> {
    const { leader } = this;
    const leads = (): boolean => !this.#faulted.has(leader) && this.#stage.latestValue(leader, roleKey) === 'leader';
    return waitForEvent(this.#stage, leads);
  }

  /** Waits until a server reports the given role. */
  async waitForRole(server: string, role: 'follower' | 'undecided'): Promise<void> {
    const matches = (state: ReportedState): boolean =>
      state.service === server && state.key === roleKey && state.value === role;
    if (!this.#stage.faultless) await this.#stage.waitForState(`${server} is ${role}`, matches);
  }
}
