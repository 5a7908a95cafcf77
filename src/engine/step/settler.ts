/** Waits until a move has had all of its effects, so that every process is held, blocked or done. */
import { setTimeout as delay } from 'node:timers/promises';
import { isStatement } from '../../common/sql/analyze.ts';
import type { Stage, Stepping } from '../stage/stage.ts';
import type { Activities, Open } from './activities.ts';

/** All times are in milliseconds. */
const pollInterval = 2;
/** How long a command may take before its server is asked whether it is blocked. */
const usualReply = 20;
/** How long to wait for something whose cause is unknown. A program cannot report that it is computing or sleeping. */
const patience = { module: 500, program: 3000, command: 5000 };
/** Sleeps pass without a move, until a process has slept this much or this often without doing anything. */
const automaticSleep = { total: 1000, times: 10 };

/** Thrown if the time between moves may have affected a run, which must then be replayed. */
export class DisturbedRun extends Error {}

export class Settler {
  /** The time left on the first timer of each process that has one. */
  readonly timers = new Map<string, number>();
  /** Whether the clock has been stopped with work in progress. */
  hasPaused = false;
  readonly #stage: Stage;
  readonly #parts: Stepping;
  readonly #activities: Activities;
  readonly #slept = new Map<string, number[]>();
  /** The leaves that have outlasted the patience since their process last did anything. */
  readonly #stuck = new Set<Open>();
  #changedAt = 0;

  constructor(stage: Stage, parts: Stepping, activities: Activities) {
    this.#stage = stage;
    this.#parts = parts;
    this.#activities = activities;
  }

  /** Notes that a process has done something. */
  touch(process: string): void {
    if (this.#parts.clock.controlled.includes(process)) this.#changedAt = performance.now();
    this.#slept.delete(process);
    for (const leaf of this.#stuck) if (leaf.process === process) this.#stuck.delete(leaf);
  }

  /** @param isStopped returns true for a command whose traffic a link is holding */
  async settle(isStopped: (leaf: Open) => boolean = () => false): Promise<void> {
    const { clock, group } = this.#parts;
    const isRelevant = ({ process, parent }: Open): boolean => {
      const above = parent === undefined ? undefined : this.#activities.open.get(parent);
      return clock.controlled.includes(process) || (above ? isRelevant(above) : parent !== undefined);
    };
    const leaves = (): Open[] =>
      this.#activities.leaves().filter((leaf) => isRelevant(leaf) && !isStopped(leaf) && !this.#stuck.has(leaf));
    this.#changedAt = performance.now();
    for (let pause = pollInterval; ; await delay(pause, undefined, { signal: this.#stage.signal })) {
      const changedAt = this.#changedAt;
      const quiet = performance.now() - changedAt;
      pause = quiet < 5 * usualReply ? pollInterval : usualReply;
      if (quiet < usualReply && leaves().some(({ service }) => service && !group.clients.has(service))) continue;
      await this.#probe();
      if (changedAt !== this.#changedAt || (await this.#wakeSleeper())) continue;
      const unexplained = (): Open[] => leaves().filter((leaf) => !this.#isExplained(leaf));
      for (const leaf of unexplained()) if (quiet > this.#patienceFor(leaf)) this.#stuck.add(leaf);
      const canBlock = (leaf: Open): boolean => isStatement(leaf.operation) || !!this.#activities.watchOf(leaf);
      if (unexplained().length > 0 && !unexplained().some(canBlock)) continue;
      const before = leaves();
      await this.#stage.refreshState();
      await this.#probe();
      // Postgres chooses the victim of a deadlock by how long each session has waited.
      if (this.#activities.isDeadlocked && this.hasPaused) throw new DisturbedRun();
      const isUnchanged = changedAt === this.#changedAt && before.every(({ op }) => this.#activities.open.has(op));
      if (isUnchanged && unexplained().length === 0 && !this.#activities.isDeadlocked) return;
      pause = usualReply;
    }
  }

  /** Returns whether a process has work that only a timer can continue. */
  isSleeping(process: string): boolean {
    const own = this.#activities.leaves().filter((leaf) => leaf.process === process);
    const hasCommand = own.length > 0 || [...this.#activities.held].some((held) => held.process === process);
    const isIdle = (leaf: Open): boolean => leaf.service === undefined && !this.#activities.waitOf(leaf);
    return this.timers.has(process) && (!hasCommand || own.some(isIdle));
  }

  async #probe(): Promise<void> {
    const { group, clock } = this.#parts;
    const probes = clock.controlled.map(async (process) => {
      const [first] = await group.clocks.probe(process);
      if (first === undefined || !clock.canStop) this.timers.delete(process);
      else this.timers.set(process, Math.ceil(first));
    });
    await Promise.all(probes);
  }

  async #wakeSleeper(): Promise<boolean> {
    for (const [process, left] of this.timers) {
      const sleeps = [...(this.#slept.get(process) ?? []), left];
      const isShort = sleeps.length <= automaticSleep.times && sleeps.reduce((a, b) => a + b) <= automaticSleep.total;
      if (!isShort || !this.isSleeping(process)) continue;
      this.#slept.set(process, sleeps);
      const canSkip = this.#activities.watchingKeys.size === 0;
      if (!canSkip) await delay(left, undefined, { signal: this.#stage.signal });
      await this.#parts.clock.advance(canSkip ? left : 0, [process]);
      return true;
    }
    return false;
  }

  #isExplained(leaf: Open): boolean {
    const wait = this.#activities.waitOf(leaf);
    if (!wait) return leaf.service === undefined && this.timers.has(leaf.process);
    // A server needs a moment to notice that a client has crashed.
    return !isStatement(leaf.operation) || !wait.blockers?.some((one) => this.#parts.faults.isActive('kill', one));
  }

  #patienceFor({ service, process }: Open): number {
    const { clock } = this.#parts;
    if (service !== undefined) return patience.command;
    return clock.canStop && clock.controlled.includes(process) ? patience.module : patience.program;
  }
}
