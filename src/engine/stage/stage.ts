/** The API that workloads and fault injectors use to invoke operations, inject faults and wait for events. */

import type { FaultKind } from '../../common/faults/faults.ts';
import type { HistoryEvent, Invoke, ServerState, Unrecorded } from '../../common/protocol/history.ts';
import type { Rejection } from '../../common/servers/server-errors.ts';
import type { ActiveFaults } from '../faults/active-faults.ts';
import { debugTimeout } from '../processes/client-config.ts';
import type { ClientGroup } from '../processes/client-group.ts';
import type { Recorder, WaitBounds } from '../recording/recorder.ts';
import { stateEvent } from '../recording/state-event.ts';
import { StepClock } from '../time/step-clock.ts';
import type { FastForwardOptions, SkipOptions, TimeSkipper } from '../time/time-skipper.ts';
import { ClientHandle } from './client-handle.ts';
import { CrashPoint, type CrashPointFilter } from './crash-point.ts';
import { isCompletion, type Operation } from './operation.ts';
import { PlannedFaults } from './planned-faults.ts';

// Re-exported so that scenes only need to import this file.
export { type ClientHandle, isCompletion, type Operation };

/** Timeout for each wait, in milliseconds, excluding server restarts. For comparison, a lease lasts 1.5 s. */
const waitTimeout = 15_000;

export interface StageOptions {
  readonly group: ClientGroup;
  /** Undefined if the scene runs without faults. */
  readonly faults: ActiveFaults | undefined;
  readonly time?: TimeSkipper | undefined;
  readonly recorder: Recorder;
  readonly signal: AbortSignal;
  /** Records the current state of every server. */
  readonly refresh: () => Promise<void>;
  /** Whether the run is being debugged, which disables wait timeouts. */
  readonly debugging: boolean;
  /** The name of the client being debugged. */
  readonly debugged?: string | undefined;
}

/** The parts of a run that step mode controls directly. */
export interface Stepping extends Pick<StageOptions, 'group' | 'recorder'> {
  readonly faults: ActiveFaults;
  readonly clock: StepClock;
}

export class Stage {
  readonly signal: AbortSignal;
  /** The name of the client being debugged. The other clients keep running while the user steps through it. */
  readonly debugged: string | undefined;
  readonly planned: PlannedFaults = new PlannedFaults();
  readonly #limit: number;
  readonly #refresh: () => Promise<void>;
  readonly #recorder: Recorder;
  readonly #faults: ActiveFaults | undefined;
  readonly #group: ClientGroup;
  readonly #time: TimeSkipper | undefined;
  readonly #actors: ReadonlyMap<string, ClientHandle>;
  #stepping: Stepping | undefined;

  constructor({ group, faults, time, recorder, signal, refresh, debugging, debugged }: StageOptions) {
    this.#refresh = refresh;
    this.signal = signal;
    this.debugged = debugged;
    this.#limit = debugging ? debugTimeout : waitTimeout;
    this.#recorder = recorder;
    this.#faults = faults;
    this.#group = group;
    this.#time = time;
    this.#actors = new Map(
      [...group.clients.keys()].map((name) => [name, new ClientHandle(name, group, this, recorder)]),
    );
  }

  /** Returns the client with this name. */
  client(name: string): ClientHandle {
    const actor = this.#actors.get(name);
    if (!actor) throw new Error(`The scene has no client ${name}.`);
    return actor;
  }

  get clients(): readonly ClientHandle[] {
    return [...this.#actors.values()];
  }

  /** Injects a fault into a client ('A'), server ('redis') or link ('A>redis'). The fault never outlasts the scene. */
  async fault(kind: FaultKind, target: string, rejection?: Rejection): Promise<void> {
    if (kind === 'reject' && rejection) return this.#faults?.reject(target, rejection);
    await this.#faults?.begin(kind, target, 'scene');
  }

  /**
   * Sets a crash point and waits for the process to acknowledge it. A crash point pauses an operation either before a
   * command is sent or after its response arrives. The process keeps serving other requests in the meantime. The `nth`
   * filter counts matches starting from the time of this call.
   */
  async crashPoint(process: string, where: CrashPointFilter): Promise<CrashPoint> {
    return this.planned.add(await CrashPoint.arm(process, where, this.#group, this.#faults), process, where);
  }

  async heal(kind: FaultKind, target: string): Promise<void> {
    await this.#faults?.end(kind, target);
  }

  /** See {@link TimeSkipper.skip}. Returns 0 if nothing depends on time, or if a skip would be inconsistent. */
  async skipTime(options: SkipOptions): Promise<number> {
    return (await this.#time?.skip(options)) ?? 0;
  }

  /** See {@link TimeSkipper.fastForward}. */
  async fastForward(options: FastForwardOptions): Promise<number> {
    return (await this.#time?.fastForward(options)) ?? 0;
  }

  /** See {@link TimeSkipper.canSkipTimers}. */
  get canSkipTimers(): boolean {
    return this.#time?.canSkipTimers ?? false;
  }

  get stepping(): Stepping {
    const [group, recorder, faults, time] = [this.#group, this.#recorder, this.#faults, this.#time];
    if (!faults || !time) throw new Error('Step mode needs a run with faults.');
    this.#stepping ??= { group, recorder, faults, clock: new StepClock(time, group.clocks, recorder) };
    return this.#stepping;
  }

  /** Lets the run continue after the process's next crash. See {@link ClientGroup.tolerateCrash}. */
  tolerateCrash(process: string, crashed: () => void): void {
    this.#group.tolerateCrash(process, crashed);
  }

  /** Resolves when a link ('A>redis') is holding back a response or request. */
  async held(link: string, direction: 'requests' | 'replies' = 'replies'): Promise<void> {
    await this.#faults?.link(link).held(direction);
  }

  /** Resolves when the command's link is holding back its response. */
  async answered({ process, service, time }: Unrecorded<Invoke>): Promise<void> {
    const ago = (this.#recorder.now() - time) / 1e6;
    await this.#faults?.link(`${process}>${service}`).answered(performance.now() - ago);
  }

  /**
   * Records the current state of every server. The promise resolves after listeners have received the resulting events.
   */
  refreshState(): Promise<void> {
    return this.#refresh();
  }

  /**
   * Calls {@link refreshState}, then records a state event if `key` does not exist. The extra event is needed because
   * servers report only existing keys.
   */
  async refreshKey(service: string, key: string): Promise<void> {
    await this.#refresh();
    if (this.latestValue(service, key) !== null) return;
    const seen = { key, value: null, left: null, cause: 'seen' };
    this.#recorder.record(stateEvent(service, seen, this.#recorder.now(), this.#group.owners));
  }

  /** Drops the response in which `service` grants `key` to the client, and severs the connection. */
  loseGrant(pending: Operation, service: string, key: string): Promise<void> {
    return this.atGrant(pending, service, key, () => this.fault('sever', `${pending.process}>${service}`));
  }

  /** Runs `meanwhile` while holding back the response that grants `key` to the client. See {@link atReply}. */
  atGrant(pending: Operation, service: string, key: string, meanwhile: () => Promise<void>): Promise<void> {
    const { process } = pending;
    // If the owner is unknown, assume that the requesting client owns the key. A server-generated value cannot be
    // linked to a client until the response has been delivered.
    const isGranted = (): boolean => {
      const isAbout = (event: Unrecorded): event is Unrecorded<ServerState> =>
        event.type === 'state' && event.key === key && event.service === service;
      const last = this.#recorder.last(isAbout) as Unrecorded<ServerState> | undefined;
      // Ignore the parent znode of an empty queue. It may contain data, but it does not represent a held lock.
      return last !== undefined && last.value !== null && last.session !== null && (last.owner ?? process) === process;
    };
    return this.atReply(pending, service, isGranted, meanwhile);
  }

  /**
   * Delays a specific response from `service` while the `meanwhile` callback runs. To find that response, this method
   * refreshes the server state and calls `isTarget` each time a response arrives. Responses that do not match are
   * delivered normally. The promise resolves when the callback finishes. If no response matches, it resolves when the
   * operation completes.
   */
  async atReply(
    pending: Operation,
    service: string,
    isTarget: () => boolean,
    meanwhile: () => Promise<void>,
  ): Promise<void> {
    const target = `${pending.process}>${service}`;
    const link = this.#faults?.link(target);
    await this.fault('hold', target);
    while (link) {
      const over = await Promise.race([pending.done.then(() => true), link.held('replies').then(() => false)]);
      if (over) this.planned.missResponse(pending.process, service);
      // Stop holding responses, so that later operations are unaffected.
      if (over) return this.heal('hold', target);
      await this.#refresh();
      if (isTarget()) break;
      link.releaseHeld('replies');
    }
    await meanwhile();
    await this.heal('hold', target);
  }

  /**
   * Waits until a server reports that `key` belongs to the given process. Pass null as `owner` to wait until the key is
   * free.
   * @param service The server to watch. Specify it if the key can exist on more than one server.
   */
  async owned(key: string, owner: string | null, service?: string): Promise<ServerState> {
    const about = (event: Unrecorded): event is Unrecorded<ServerState> =>
      event.type === 'state' && event.key === key && (service === undefined || event.service === service);
    const matches = (event: Unrecorded): boolean =>
      about(event) && (owner === null ? event.value === null : event.owner === owner);
    const last = this.#recorder.last(about);
    if (last && matches(last)) return last as ServerState;
    const what = `${owner === null ? `${key} is free` : `${key} = ${owner}`}${service ? ` on ${service}` : ''}`;
    return (await this.#recorder.until(matches, { what, ...this.bounds })) as ServerState;
  }

  /**
   * Waits until a process has added the given number of znodes to the lock queue for `key`. Returns the state event for
   * the last znode.
   */
  async queued(key: string, process: string, nodes = 1): Promise<ServerState> {
    const queuedNodes = new Set<string>();
    const matches = (event: Unrecorded): boolean => {
      if (event.type !== 'state' || event.queue !== key || event.owner !== process || event.value === null)
        return false;
      return queuedNodes.add(event.key).size === nodes;
    };
    const what = `${process} has ${nodes > 1 ? 'another' : 'an'} ephemeral node under ${key}`;
    return (await this.#recorder.until(matches, { what, ...this.bounds, after: 0 })) as ServerState;
  }

  /**
   * Waits for a matching server state, such as a prepared transaction, a row or a blocked session. States reported
   * earlier in the run can also match.
   * @param what A description to use in the timeout message, such as 'o-1 is prepared in accounts'.
   */
  async waitForState(what: string, matches: (state: Unrecorded<ServerState>) => boolean): Promise<ServerState> {
    const isTarget = (event: Unrecorded): boolean => event.type === 'state' && matches(event);
    return (await this.#recorder.until(isTarget, { what, ...this.bounds, after: 0 })) as ServerState;
  }

  /** Returns a key's last reported value, or null if the key does not exist or has not been reported. */
  latestValue(service: string, key: string): string | null {
    const last = this.#recorder.last(
      (event) => event.type === 'state' && event.service === service && event.key === key,
    );
    return last?.type === 'state' ? last.value : null;
  }

  /** Returns the events so far, sorted by time. */
  history(): readonly HistoryEvent[] {
    return this.#recorder.sorted();
  }

  /** Calls `listener` with each new event. Returns a function that unsubscribes. */
  listen(listener: (event: Unrecorded) => void): () => void {
    return this.#recorder.listen(listener);
  }

  /** Whether the scene is running without its faults. */
  get faultless(): boolean {
    return this.#faults === undefined;
  }

  /** The timeout and abort signal for waits. */
  get bounds(): WaitBounds {
    return { limit: this.#limit, signal: this.signal };
  }
}
