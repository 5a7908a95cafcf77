/** The interface of a run for workloads and fault injectors: invoke operations, inject faults and wait for events. */

import type { FaultKind } from '../../protocol/faults.ts';
import type { Invoke, ServerState, Unrecorded } from '../../protocol/history.ts';
import type { ActiveFaults } from '../faults/active-faults.ts';
import { debugTimeout } from '../processes/client-config.ts';
import type { ClientGroup } from '../processes/client-group.ts';
import type { Recorder, WaitBounds } from '../recording/recorder.ts';
import { stateEvent } from '../recording/state-event.ts';
import { ClientHandle } from './client-handle.ts';
import { CrashPoint, type CrashPointFilter } from './crash-point.ts';
import { isCompletion, type Operation } from './operation.ts';

// Whoever writes a scene needs this file alone.
export { type ClientHandle, isCompletion, type Operation };

/** No event of a scene takes longer, ms: a lease is 1.5 s. The time that a server takes to come back does not count. */
const waitTimeout = 15_000;

export interface StageOptions {
  readonly group: ClientGroup;
  /** undefined: the scene's faults are left out. */
  readonly faults: ActiveFaults | undefined;
  readonly recorder: Recorder;
  readonly signal: AbortSignal;
  /** Has every service say now what it holds. */
  readonly look: () => Promise<void>;
  /** No wait has a limit. */
  readonly debugging: boolean;
  /** The client that has a debugger. */
  readonly debugged?: string | undefined;
}

export class Stage {
  readonly signal: AbortSignal;
  /** The client that somebody steps through; the others of the scene do not wait for a person. */
  readonly debugged: string | undefined;
  readonly #limit: number;
  readonly #look: () => Promise<void>;
  readonly #recorder: Recorder;
  readonly #faults: ActiveFaults | undefined;
  readonly #group: ClientGroup;
  readonly #actors: ReadonlyMap<string, ClientHandle>;

  constructor({ group, faults, recorder, signal, look, debugging, debugged }: StageOptions) {
    this.#look = look;
    this.signal = signal;
    this.debugged = debugged;
    this.#limit = debugging ? debugTimeout : waitTimeout;
    this.#recorder = recorder;
    this.#faults = faults;
    this.#group = group;
    this.#actors = new Map(
      [...group.clients.keys()].map((name) => [name, new ClientHandle(name, group, this, recorder)]),
    );
  }

  /** A client of the scene. */
  client(name: string): ClientHandle {
    const actor = this.#actors.get(name);
    if (!actor) throw new Error(`The scene has no client ${name}.`);
    return actor;
  }

  get clients(): readonly ClientHandle[] {
    return [...this.#actors.values()];
  }

  /** Places a fault on a client ('A'), a service ('redis') or a link ('A>redis'). It ends with the scene at the latest. */
  async fault(kind: FaultKind, target: string): Promise<void> {
    await this.#faults?.begin(kind, target, 'scene');
  }

  /**
   * Has a process stand at a boundary between two of its commands, counted from now on: before one is sent, or after its
   * reply has come. Only what comes there stands; the process serves others meanwhile. Resolves once the process knows.
   */
  async crashPoint(process: string, where: CrashPointFilter): Promise<CrashPoint> {
    return CrashPoint.arm(process, where, this.#group, this.#faults);
  }

  /** Undoes a fault. */
  async heal(kind: FaultKind, target: string): Promise<void> {
    await this.#faults?.end(kind, target);
  }

  /** Has the run go on when a process crashes the next time: as {@link ClientGroup.tolerateCrash}. */
  tolerateCrash(process: string, crashed: () => void): void {
    this.#group.tolerateCrash(process, crashed);
  }

  /** Resolves when a reply, or a request, on a link ('A>redis') is held back. */
  async held(link: string, direction: 'requests' | 'replies' = 'replies'): Promise<void> {
    await this.#faults?.link(link).held(direction);
  }

  /** Resolves when the reply to a command is held back on its link. */
  async answered({ process, service, time }: Unrecorded<Invoke>): Promise<void> {
    const ago = (this.#recorder.now() - time) / 1e6;
    await this.#faults?.link(`${process}>${service}`).answered(performance.now() - ago);
  }

  /** Has every service say now what it holds, and resolves when all have: who listens has heard it by then. */
  refreshState(): Promise<void> {
    return this.#look();
  }

  /** As {@link refreshState}, and the history has it with this time where a service has no `key`: of that no server speaks. */
  async refreshKey(service: string, key: string): Promise<void> {
    await this.#look();
    if (this.latestValue(service, key) !== null) return;
    const seen = { key, value: null, left: null, cause: 'seen' };
    this.#recorder.record(stateEvent(service, seen, this.#recorder.now(), this.#group.owners));
  }

  /** Loses the reply by which `service` tells a client that it has `key`: it never arrives, and the connection breaks. */
  loseGrant(asking: Operation, service: string, key: string): Promise<void> {
    return this.atGrant(asking, service, key, () => this.fault('sever', `${asking.process}>${service}`));
  }

  /** Has something happen while the reply is held by which `service` tells a client that it has `key`: as {@link atReply}. */
  atGrant(asking: Operation, service: string, key: string, meanwhile: () => Promise<void>): Promise<void> {
    const { process } = asking;
    // A value that names nobody is whoever's asks: a server may have made it, and only its reply tells.
    const isGranted = (): boolean => {
      const isAbout = (event: Unrecorded): event is Unrecorded<ServerState> =>
        event.type === 'state' && event.key === key && event.service === service;
      const last = this.#recorder.last(isAbout) as Unrecorded<ServerState> | undefined;
      // What a queue itself holds, before anybody stands in it, is nobody's lock.
      return last !== undefined && last.value !== null && last.session !== null && (last.owner ?? process) === process;
    };
    return this.atReply(asking, service, isGranted, meanwhile);
  }

  /**
   * Has something happen while a certain reply of `service` is held. Each is held until the servers have said what they have, and
   * goes on its way unless `isIt` then. Resolves when that is done, or when the client's operation `asking` is over without it.
   */
  async atReply(
    asking: Operation,
    service: string,
    isIt: () => boolean,
    meanwhile: () => Promise<void>,
  ): Promise<void> {
    const target = `${asking.process}>${service}`;
    const link = this.#faults?.link(target);
    await this.fault('hold', target);
    while (link) {
      const over = await Promise.race([asking.done.then(() => true), link.held('replies').then(() => false)]);
      // Whatever comes next is not to be held any more.
      if (over) return this.heal('hold', target);
      await this.#look();
      if (isIt()) break;
      link.releaseHeld('replies');
    }
    await meanwhile();
    await this.heal('hold', target);
  }

  /**
   * Resolves when the server itself says that `key` belongs to the process `owner` (null: to nobody).
   * @param service whose word counts, where there are several that may have the key
   */
  async owned(key: string, owner: string | null, service?: string): Promise<ServerState> {
    const about = (event: Unrecorded): event is Unrecorded<ServerState> =>
      event.type === 'state' && event.key === key && (service === undefined || event.service === service);
    const fits = (event: Unrecorded): boolean =>
      about(event) && (owner === null ? event.value === null : event.owner === owner);
    const last = this.#recorder.last(about);
    if (last && fits(last)) return last as ServerState;
    const what = `${owner === null ? `${key} is free` : `${key} = ${owner}`}${service ? ` on ${service}` : ''}`;
    return (await this.#recorder.until(fits, { what, ...this.bounds })) as ServerState;
  }

  /**
   * Resolves when the server itself has said of so many nodes of `process` that they stand in the queue for `key`, with the
   * last of them.
   */
  async queued(key: string, process: string, nodes = 1): Promise<ServerState> {
    const stood = new Set<string>();
    const fits = (event: Unrecorded): boolean => {
      if (event.type !== 'state' || event.queue !== key || event.owner !== process || event.value === null)
        return false;
      return stood.add(event.key).size === nodes;
    };
    const what = `${process} has ${nodes > 1 ? 'another' : 'an'} ephemeral node below ${key}`;
    return (await this.#recorder.until(fits, { what, ...this.bounds, after: 0 })) as ServerState;
  }

  /**
   * Resolves when a server has said what `fits`, now or before in this run: that a transaction is prepared, that a row is
   * there, that somebody waits.
   * @param what for the message when it does not come: 'o-1 is prepared in accounts'
   */
  async waitForState(what: string, fits: (said: Unrecorded<ServerState>) => boolean): Promise<ServerState> {
    const isIt = (event: Unrecorded): boolean => event.type === 'state' && fits(event);
    return (await this.#recorder.until(isIt, { what, ...this.bounds, after: 0 })) as ServerState;
  }

  /** What a server has said last of a key; null: that it has none, or nothing yet. */
  latestValue(service: string, key: string): string | null {
    const last = this.#recorder.last(
      (event) => event.type === 'state' && event.service === service && event.key === key,
    );
    return last?.type === 'state' ? last.value : null;
  }

  /** Tells `listener` of each event as it arrives, from now on; returns what ends that. */
  listen(listener: (event: Unrecorded) => void): () => void {
    return this.#recorder.listen(listener);
  }

  /** Whether it is played without the faults that belong to it. */
  get faultless(): boolean {
    return this.#faults === undefined;
  }

  /** Limit and signal for a wait. */
  get bounds(): WaitBounds {
    return { limit: this.#limit, signal: this.signal };
  }
}
