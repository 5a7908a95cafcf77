/** Manages one observer per server during a run, and tracks when each observer was disconnected. */

import { NoResponseError, within } from '../../common/platform/timeouts.ts';
import type { HistoryEvent } from '../../common/protocol/history.ts';
import type { HumanError } from '../../common/text/errors.ts';
import type { ConnectionListener, Observation, ObservedState } from '../../servers/core/admin.ts';
import type { RunServers } from '../servers/server-spec.ts';
import { disconnectionError, type Gap, mayHaveMissedEvents } from './observer-gaps.ts';
import type { Recorder } from './recorder.ts';
import { stateEvent } from './state-event.ts';
import type { ValueOwners } from './value-owners.ts';

/**
 * How long a change may take to reach an observer. A change made just before a disconnection can be lost while it is in
 * transit or waiting for the next poll.
 */
const deliveryNs = 250e6;
const catchUpTimeoutMs = 5000;

interface ObserverOptions {
  readonly services: RunServers;
  readonly watch: readonly string[];
  log(line: string): void;
}

export class Observers {
  readonly #options: ObserverOptions;
  readonly #recorder: Recorder;
  readonly #owners: ValueOwners;
  readonly #observations = new Map<string, Observation>();
  /** The keys that are known to exist on each server. */
  readonly #keys = new Map<string, Set<string>>();
  /** For each server, the time up to which every change is known to be recorded. */
  readonly #caughtUp = new Map<string, number>();
  /**
   * Servers that a fault has stopped. A server stays in this map until its observer has restarted. Each value is a
   * unique symbol for that server's most recent shutdown.
   */
  readonly #stopped = new Map<string, symbol>();
  readonly #gaps: Gap[] = [];
  #workloadEnded = false;

  constructor(options: ObserverOptions, recorder: Recorder, owners: ValueOwners) {
    this.#options = options;
    this.#recorder = recorder;
    this.#owners = owners;
  }

  /** Starts observing a server. If the server lost any keys in a restart, this method records them as removed. */
  async start(id: string): Promise<void> {
    const running = this.#options.services.get(id);
    if (!running) return;
    const stop = this.#stopped.get(id);
    const stoppedAgain = (): boolean => this.#stopped.get(id) !== stop;
    await this.#close(id);
    const keys = this.#keys.get(id) ?? new Set();
    const missing = new Set(keys);
    this.#keys.set(id, keys);
    const onState = (seen: ObservedState): void => {
      missing.delete(seen.key);
      if (seen.value === null) keys.delete(seen.key);
      else keys.add(seen.key);
      const aged = seen.age === undefined ? seen : { ...seen, age: this.#recorder.shiftedAge(seen.age) };
      this.#recorder.record(stateEvent(id, aged, this.#recorder.now(), this.#owners));
    };
    const onConnection: ConnectionListener = (state) => (state === 'lost' ? this.#lost(id) : this.#endGap(id));
    const { service, node } = running;
    const observation = await service
      .observe(node.endpoint, this.#options.watch, onState, onConnection)
      .catch((error: unknown) => {
        if (stoppedAgain()) return undefined;
        // Record a gap, because the run continues even if a user-requested restart fails.
        if (this.#stopped.delete(id)) this.#lost(id);
        throw error;
      });
    if (!observation || stoppedAgain()) return observation?.close();
    for (const key of missing) onState({ key, value: null, left: null, cause: 'seen' });
    this.#observations.set(id, observation);
    this.#stopped.delete(id);
    // The user may heal a fault just as the run ends.
    if (this.#workloadEnded) await this.#close(id);
  }

  /** Runs an action that kills a server. The resulting observer disconnection is not recorded as a gap. */
  async duringKill(id: string, kill: () => Promise<void>): Promise<void> {
    await this.#stop(id, kill);
  }

  /**
   * Runs an action that restarts a server, then starts a new observer. No observer is started if another fault has
   * stopped the server in the meantime.
   */
  async duringRestart(id: string, restart: () => Promise<void>): Promise<void> {
    const stop = await this.#stop(id, restart);
    if (this.#stopped.get(id) === stop) await this.start(id);
  }

  /**
   * Returns whether clients may connect to a server. After a restart, clients must wait for the new observer to start
   * so that every write is recorded. Clients do not wait if the server uses sessions, because their sessions could
   * expire in the meantime. The observer may therefore miss some znodes, which the lock checker allows for.
   */
  admitsClients(id: string): boolean {
    const hasSessions = this.#options.services.get(id)?.sessionTimeout !== undefined;
    return !this.#stopped.has(id) || hasSessions || this.#isEnsembleMember(id);
  }

  /** Records the current state of every server, except those that a fault has made unresponsive. */
  async refresh(isSilent: (id: string) => boolean): Promise<void> {
    const refreshes = [...this.#observations].map(async ([id, observation]) => {
      if (isSilent(id)) return;
      await this.#refresh(id).catch((error) => {
        // A fault may have been injected in the meantime.
        if (!isSilent(id) && this.#observations.get(id) === observation) throw error;
      });
    });
    await Promise.all(refreshes);
  }

  /**
   * Waits until a server's observer is connected and up to date. The promise never rejects. If the observer cannot
   * reconnect, the outage is recorded as a gap.
   */
  async catchUp(id: string): Promise<void> {
    if (this.#workloadEnded || this.#stopped.has(id) || this.#isEnsembleMember(id)) return;
    await within(catchUpTimeoutMs, this.#refresh(id), () => new NoResponseError()).catch(() => {});
  }

  /** Marks the end of the workload. Later disconnections do not affect the verdict. */
  endWorkload(): void {
    this.#workloadEnded = true;
  }

  async close(): Promise<void> {
    await Promise.all([...this.#observations.keys()].map((id) => this.#close(id)));
  }

  /** Returns an error if an observer may have missed events. The error explains why the history cannot be checked. */
  missedEvents(events: readonly HistoryEvent[]): HumanError | undefined {
    const gap = this.#gaps.find((each) => mayHaveMissedEvents(each, [...this.#options.services.values()], events));
    return gap && disconnectionError(gap);
  }

  async #stop(id: string, action: () => Promise<void>): Promise<symbol> {
    const stop = Symbol(id);
    this.#stopped.set(id, stop);
    try {
      await action();
    } catch (error) {
      // An external server cannot be stopped by a fault, so it is still running.
      if (this.#observations.has(id) && this.#stopped.get(id) === stop) this.#stopped.delete(id);
      throw error;
    }
    this.#endGap(id);
    return stop;
  }

  async #refresh(id: string): Promise<void> {
    const began = this.#recorder.now();
    await this.#observations.get(id)?.refresh();
    this.#caughtUp.set(id, began);
  }

  #lost(service: string): void {
    if (this.#workloadEnded || this.#isEnsembleMember(service)) return;
    if (this.#stopped.has(service)) {
      void this.#close(service);
      return;
    }
    this.#options.log(`${service}: the observer lost its connection and is reconnecting.`);
    const lostAt = this.#recorder.now();
    this.#gaps.push({ service, lostAt, from: Math.max(lostAt - deliveryNs, this.#caughtUp.get(service) ?? 0) });
  }

  #endGap(id: string): void {
    if (this.#workloadEnded) return;
    for (const gap of this.#gaps) if (gap.service === id) gap.to ??= this.#recorder.now();
  }

  /**
   * Returns whether the server belongs to an ensemble. Ensemble members drop their connections at every leader
   * election. No changes are missed, because the observers on the other members report the same replicated data.
   */
  #isEnsembleMember(id: string): boolean {
    const running = this.#options.services.get(id);
    return running?.service.standing !== undefined && running.node.peers !== undefined;
  }

  async #close(id: string): Promise<void> {
    const observation = this.#observations.get(id);
    this.#observations.delete(id);
    await observation?.close().catch(() => {});
  }
}
