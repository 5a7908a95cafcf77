/**
 * Makes a run behave as if time had passed. Each jump waits until the clients are between commands, holds their timers,
 * moves the servers, and then advances the clients' clocks. Timestamps in the history remain in real time.
 */
import { setTimeout as delay } from 'node:timers/promises';
import { readUserFile } from '../../common/platform/files/size-limits.ts';
import { decodeSource } from '../../common/platform/files/text-encoding.ts';
import { serialQueue } from '../../common/platform/serial-queue.ts';
import { wholeSystem } from '../../common/protocol/time-skips.ts';
import { isModule } from '../../common/workspace/programming-languages.ts';
import { servers as definitions } from '../../servers/registry.ts';
import { ExternalNode } from '../../servers/runtimes/external/external-runtime.ts';
import type { ActiveFaults } from '../faults/active-faults.ts';
import type { ClientClocks } from '../processes/client-clocks.ts';
import { namesOf, type ProcessLayout } from '../processes/process-spec.ts';
import type { Recorder } from '../recording/recorder.ts';
import type { RunServers } from '../servers/server-spec.ts';
import { ServerClocks } from './server-clocks.ts';

/** How far a skip goes past the last deadline, in milliseconds. */
const margin = 10;
/** How long a command may take before it counts as blocked, in milliseconds. */
const maxWait = { beforeSkip: 50, afterJump: 300 };
/** A fast-forward ends after this many checks in a row, `interval` ms apart, find no timer. */
const idle = { checks: 5, interval: 20 };

export interface SkipOptions {
  /** The longest time to skip, in milliseconds. */
  readonly maxSkip: number;
}

export interface FastForwardOptions extends SkipOptions {
  /** The maximum number of jumps, for all processes together. */
  readonly steps: number;
  readonly until?: Promise<unknown>;
}

interface TimeSkipperOptions {
  readonly plan: ProcessLayout;
  readonly servers: RunServers;
  readonly clocks: ClientClocks;
  readonly faults: ActiveFaults;
  readonly recorder: Recorder;
  /** Records the current state of every server. */
  refresh(): Promise<void>;
}

export class TimeSkipper {
  /** Whether skips reach the code's own clocks and timers. If not, only a real wait has that effect. */
  readonly canSkipTimers: boolean;
  readonly #options: TimeSkipperOptions;
  readonly servers: ServerClocks;
  readonly #underTest: readonly string[];
  readonly #serially = serialQueue();
  #isEnabled: boolean;
  #isStateStale = false;

  static async create(options: TimeSkipperOptions): Promise<TimeSkipper> {
    const isExternal = [...options.servers.values()].some(({ node }) => node instanceof ExternalNode);
    return new TimeSkipper(
      options,
      options.plan.skipsTime === true && !isExternal && !(await mentionsFixedClock(options)),
    );
  }

  private constructor(options: TimeSkipperOptions, isEnabled: boolean) {
    const { plan, servers, clocks, faults } = options;
    this.#options = options;
    this.#isEnabled = isEnabled;
    this.canSkipTimers = this.#isEnabled && plan.processes.every(({ file }) => isModule(file));
    this.#underTest = namesOf(plan.processes.filter(({ fixture }) => !fixture));
    this.servers = new ServerClocks({
      servers,
      movesClocks: this.canSkipTimers,
      hasUsed: (id, how) => clocks.uses.some(({ use, service }) => use === how && service === id),
      isDown: (id) => faults.isSilenced(id),
    });
  }

  /** Skips just past the last deadline that the code has set. Returns the milliseconds skipped. */
  skip({ maxSkip }: SkipOptions): Promise<number> {
    return this.#recorded(async (jump) => {
      const timers = await this.#settle(maxWait.beforeSkip, true);
      const horizon = this.#hasHiddenDeadline() ? maxSkip : Math.max(await this.servers.horizon(), ...timers);
      if ((horizon === 0 && timers.length === 0) || this.#underTest.some((name) => this.#reliesOnLease(name, maxSkip)))
        return;
      await jump(Math.min(maxSkip, horizon + margin));
    });
  }

  /** Jumps from one timer of the code under test to the next. Returns the milliseconds skipped. */
  fastForward({ maxSkip, steps, until }: FastForwardOptions): Promise<number> {
    let isDone = !this.canSkipTimers;
    const done = (): void => {
      isDone = true;
    };
    until?.then(done, done);
    return this.#recorded(async (jump) => {
      let left = maxSkip;
      for (let step = 0, misses = 0; step < steps && left >= 1 && misses < idle.checks && !isDone; ) {
        const timers = await this.#settle(maxWait.afterJump, true);
        if (isDone || !this.#isConsistent()) return;
        if (timers.length > 0) {
          left -= await jump(Math.min(left, Math.min(...timers) + 1));
          step += 1;
          misses = 0;
        } else {
          this.#options.clocks.advance(0);
          misses += 1;
          await delay(idle.interval);
        }
      }
    });
  }

  /** Whether the servers or the clocks that the code uses rule out time skips. Read it before {@link close}. */
  get isDeclined(): boolean {
    return !this.#isEnabled || this.#options.clocks.uses.some(({ use }) => use === 'fixed-clock');
  }

  /** Stops any skip in progress, so that it cannot affect the next run on the same servers and processes. */
  close(): Promise<void> {
    this.#isEnabled = false;
    return this.#serially(async () => this.servers.close());
  }

  /** Records all the jumps that `run` makes as one fault, and waits for the work that they trigger. */
  #recorded(run: (jump: (ms: number) => Promise<number>) => Promise<void>): Promise<number> {
    const { plan, clocks, faults, recorder, refresh } = this.#options;
    if (!plan.skipsTime) throw new Error('To skip time, set skipsTime in the test plan.');
    return this.#serially(async () => {
      if (!this.#isConsistent()) return 0;
      const fault = { type: 'fault', fault: 'time-skip', target: wholeSystem, by: 'scene' } as const;
      let id: number | undefined;
      let skipped = 0;
      try {
        await run(async (distance) => {
          const ms = Math.floor(distance);
          if (ms < 1 || !this.#isConsistent()) return 0;
          if (id === undefined) {
            id = faults.nextId();
            recorder.record({ ...fault, id, phase: 'begin', time: recorder.now() });
          }
          skipped += ms;
          if (await this.servers.skip(ms, clocks.skipped + ms)) this.#isStateStale = true;
          if (this.canSkipTimers) clocks.advance(ms);
          return ms;
        });
      } finally {
        clocks.advance(0);
        if (id !== undefined)
          recorder.record({ ...fault, id, phase: 'end', time: recorder.now(), length: skipped * 1e6 });
      }
      if (skipped > 0) await this.#settle(maxWait.afterJump, false);
      if (this.#isStateStale && this.#isEnabled) await refresh();
      this.#isStateStale = false;
      return skipped;
    });
  }

  /** Waits for all running processes. Returns the time left on the timers of the code under test. */
  async #settle(limit: number, hold: boolean): Promise<number[]> {
    const { plan, clocks, faults } = this.#options;
    if (!this.canSkipTimers) return [];
    const running = plan.processes.filter(({ name }) => !faults.isActive('freeze', name));
    const timers = await Promise.all(running.map(({ name }) => clocks.settle(name, limit, hold)));
    return timers.filter((_, i) => !running[i]?.fixture).flat();
  }

  /** Returns whether all the clocks that the code uses can move together. */
  #isConsistent(): boolean {
    return !this.isDeclined && this.servers.canSkip;
  }

  /** Returns whether the code has read a clock, or is frozen and cannot report its timers. */
  #hasHiddenDeadline(): boolean {
    const { clocks, faults } = this.#options;
    const isHidden = (name: string): boolean =>
      faults.isActive('freeze', name) || clocks.uses.some(({ process }) => process === name);
    return this.canSkipTimers && this.#underTest.some(isHidden);
  }

  /**
   * Returns whether a single jump would unfairly take a lease from the process. A running holder would have renewed its
   * lease in the meantime, and an external program cannot tell that time has passed.
   */
  #reliesOnLease(name: string, maxSkip: number): boolean {
    const { faults, recorder } = this.#options;
    if (faults.isActive('kill', name) || (this.canSkipTimers && faults.isActive('freeze', name))) return false;
    const last = recorder.last(
      (event) => 'op' in event && event.process === name && /^(acquire|release)$/.test(event.operation),
    );
    if (last?.type === 'invoke') return !this.canSkipTimers && last.operation === 'acquire';
    const lease = last?.type === 'ok' ? (last.lease?.length ?? 0) / 1e6 : 0;
    // A jump of a tenth of the lease only delays a renewal slightly.
    return lease > 0 && !(this.canSkipTimers && maxSkip <= lease / 10);
  }
}

/** Looks for a server clock that cannot advance, because the code might not use it until after the skip. */
async function mentionsFixedClock({ plan, servers }: TimeSkipperOptions): Promise<boolean> {
  const checks = [...servers.values()].flatMap(({ kind }) => definitions[kind].timeSkip?.usesFixedClock ?? []);
  if (checks.length === 0) return false;
  const files = [...new Set(plan.processes.map(({ file }) => file))];
  const sources = await Promise.all(files.map((file) => readUserFile(file).then(decodeSource, () => '')));
  return checks.some((check) => sources.some(check));
}
