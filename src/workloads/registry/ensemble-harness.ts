/** A registry's servers as a scene uses them: who leads, what each server has, who is asked. */
import { setTimeout as delay } from 'node:timers/promises';
import { waitTimeoutError } from '../../engine/recording/wait-timeout.ts';
import type { Operation, Stage } from '../../engine/stage/stage.ts';
import type { ServerState } from '../../protocol/history.ts';
import { ProcessTracker } from '../services/service-search.ts';
import { waitForEvent } from '../services/wait-for-events.ts';
import { clientOf, hasAddress, type Registry, roleKey } from './registry.ts';

/** Between two questions of one who was told that nobody knows, ms. */
const askAgainAfter = 200;

/** So often a service tries to register while the servers elect a leader. */
const registrations = 20;

type Said = Pick<ServerState, 'service' | 'key' | 'value'>;

/** The servers that are together while the leader is cut off. */
export interface Majority {
  readonly leader: string;
  readonly members: readonly string[];
  /** Resolves when their clients have their sessions back: each server hangs up on everybody when it has no leader. */
  readonly back: Promise<unknown>;
}

export class EnsembleHarness {
  readonly #stage: Stage;
  readonly #registry: Registry;
  readonly #tracker: ProcessTracker;
  /** What a fault is on at present. */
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

  /** Everybody knows the first address of the service, and has been asked for it once. */
  static async begin(stage: Stage, registry: Registry): Promise<EnsembleHarness> {
    const { service } = await stage.waitForState(
      'one server leads',
      (said) => said.key === roleKey && said.value === 'leader',
    );
    const ensemble = new EnsembleHarness(stage, registry, service);
    const { servers } = registry;
    await ensemble.register('10.0.0.1:8080', service, servers);
    await Promise.all(servers.map((server) => ensemble.lookup(server)));
    return ensemble;
  }

  /** The service registers an address through one server; resolves when all of `known` say that they have it. */
  async register(address: string, through: string, known: readonly string[]): Promise<void> {
    await this.#stage.client('payments').ask('register', { address, through }).ok();
    await Promise.all(known.map((server) => this.waitForAddress(server, address)));
  }

  /** The service moves, whatever befalls the servers: it registers again until that is taken, where it finds the others. */
  async move(address: string): Promise<void> {
    const payments = this.#stage.client('payments');
    // What a follower sends on to a leader that is cut off has no end.
    if (this.#faulted.has(this.leader)) await Promise.race([this.waitForNewLeader(), this.#waitForOriginalLeader()]);
    for (let i = 0; i < registrations; i += 1) {
      const through = this.#registry.servers.find((server) => !this.#faulted.has(server));
      if ((await payments.ask('register', { address, through }).done).type === 'ok') return;
    }
  }

  /** Resolves when a server says itself that it has an address. */
  async waitForAddress(server: string, address: string): Promise<void> {
    const fits = (said: Said): boolean =>
      said.service === server && said.key === this.#registry.registered && said.value === address;
    await this.#stage.waitForState(`${server} has ${address}`, fits);
  }

  /** Has the client of a server say where the service is. */
  startLookup(server: string): Operation {
    return this.#stage.client(clientOf(server)).ask('lookup', { service: 'payments' });
  }

  /** Whether the client of a server has an address to tell; it is asked when it is there. */
  async lookup(server: string): Promise<boolean> {
    await this.#tracker.allUp();
    const { type, value } = await this.startLookup(server).done;
    return type === 'ok' && hasAddress(value);
  }

  /**
   * Asks the client of a server again and again until it has an address to tell.
   * @throws HumanError 'scene-stuck' when that takes too long
   */
  async lookupUntilAnswered(server: string): Promise<void> {
    const { limit, signal } = this.#stage.bounds;
    for (const began = performance.now(); !(await this.lookup(server)); ) {
      if (performance.now() - began > limit) throw waitTimeoutError(`${clientOf(server)} finds payments again`, limit);
      await delay(askAgainAfter, undefined, { signal });
    }
  }

  /**
   * Freezes the leader while its followers have asked it something. A leader that wakes up and finds that nobody has spoken to
   * it for too long steps down at once; this one finds their questions first, and believes that they still follow it.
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
   * Cuts the leader off; resolves with whoever leads the others then. Without faults it is the leader still, and all are
   * together.
   */
  async replaceLeader(): Promise<Majority> {
    const stage = this.#stage;
    if (stage.faultless) return { leader: this.leader, members: this.#registry.servers, back: Promise.resolve() };
    const members = this.followers;
    const back = this.#registry.hasSessions
      ? Promise.all(members.map((server) => stage.client(clientOf(server)).connects(server)))
      : Promise.resolve();
    // The scene may end, or fail, before it looks at this.
    back.catch(() => {});
    await stage.fault('cut', this.leader);
    return { leader: await this.waitForNewLeader(), members, back };
  }

  /** Resolves with who leads in place of the first leader. */
  async waitForNewLeader(): Promise<string> {
    const isNew = (said: Said): boolean =>
      said.key === roleKey && said.value === 'leader' && said.service !== this.leader;
    const { service } = await this.#stage.waitForState('one of the others leads', isNew);
    return service;
  }

  /** The original leader can keep its role through a short partition, or be elected again after a long one. */
  #waitForOriginalLeader(): Promise<void> {
    const { leader } = this;
    const leads = (): boolean => !this.#faulted.has(leader) && this.#stage.latestValue(leader, roleKey) === 'leader';
    return waitForEvent(this.#stage, leads);
  }

  /** Resolves when a server says that this is its role. */
  async waitForRole(server: string, role: 'follower' | 'undecided'): Promise<void> {
    const fits = (said: Said): boolean => said.service === server && said.key === roleKey && said.value === role;
    if (!this.#stage.faultless) await this.#stage.waitForState(`${server} is ${role}`, fits);
  }
}
