/**
 * Skips the time in which a run only waits. The hooks say when the service will next do something by itself. If that is
 * a job's timer, the run moves its own clock and all such timers forward. The clocks of the service and the servers stay
 * behind, so a run waits in real time wherever they may matter.
 */
import { earliest, type Schedule } from '../deploy/traffic/timers.ts';
import type { Execution } from './execution.ts';
import { asksForTime, hasPostponed, readsOwnTime } from './job-clocks.ts';
import { activityOf } from './record/steps.ts';
import type { AppStage } from './stage.ts';

/** All times are in milliseconds. */
const timing = {
  /** The service is idle if it says so twice, this far apart, because data may have been on its way to it. */
  confirmation: 4,
  poll: 50,
  /** The longest that a process takes to load and connect its client of a provider. */
  firstCall: 5000,
} as const;

export class IdleTime {
  /** How long the run may go on after the current wait, in milliseconds, if it must time what happens then. */
  reach = 0;
  readonly #stage: AppStage;
  /** The length of the history when the service last said that it was idle. */
  #idleAt: number | undefined;
  /** The number of steps that have been examined. */
  #examined = 0;
  /** The number of steps before the first skip. */
  #onTime: number | undefined;
  /** Whether the latest skip made a timer fire. */
  #hasFired = false;
  /** The skipped milliseconds that must yet pass in real time. Once it is set, the run skips no more. */
  #owed: number | undefined;

  constructor(stage: AppStage) {
    this.#stage = stage;
  }

  /**
   * Lets time pass until `left` has run out.
   * @param left returns the milliseconds that remain on the run's clock, or -Infinity if there is no more reason to wait
   * @param between is called after each part of the wait
   */
  async passWhile(left: () => number, between?: () => Promise<void>): Promise<void> {
    const remaining = (): number => left() + (this.#owed ?? 0);
    for (let ms = remaining(); ms > 0; ms = remaining()) {
      await this.#pass(ms);
      await between?.();
    }
    this.#owed &&= 0;
  }

  /** Lets a part of the next `ms` milliseconds pass on the run's clock. */
  async #pass(ms: number): Promise<void> {
    const stage = this.#stage;
    const { trace, behavior, deployment } = stage;
    const { running, sandbox } = deployment;
    const advance = async (by: number): Promise<Schedule> =>
      earliest(await Promise.all(running.map(({ gateway }) => gateway.timers.advance(by))));
    const isHooked = running.every(({ gateway }) => gateway.timers.isConnected && gateway.undecoded.length === 0);
    // A pause must really last, because a server or a driver may time out during it.
    const maySkip = behavior.skipsWaits && this.#owed === undefined && stage.pauses.length === 0;
    if (!maySkip || !isHooked || sandbox.guard.mayCallOut) return stage.wait(Math.min(ms, timing.poll));
    const [length, wasIdle] = [trace.events.length, this.#idleAt === trace.events.length];
    const { job, other: own, readsClock } = await advance(0);
    behavior.skipsWaits = !readsClock;
    if (readsClock) return this.stopSkipping();
    const other = own > ms ? Math.min(own, await this.#untilServersAct()) : own;
    // Whatever has not been moved forward is late by the skipped time, and must not miss the end of the wait.
    if (other > ms && other <= ms + trace.skipped) return this.stopSkipping();
    const horizon = ms + this.reach;
    const isIdle = job > timing.confirmation && other > horizon;
    this.#idleAt = isIdle ? length : undefined;
    if (!isIdle || !wasIdle || trace.events.length > length || stage.pauses.length > 0) {
      const pause = other > horizon ? 0 : Math.min(other, timing.poll);
      return stage.wait(Math.min(ms, Math.max(pause, timing.confirmation)));
    }
    this.#idleAt = undefined;
    if (this.#mayDependOnTime()) return this.stopSkipping();
    const skipped = Math.ceil(Math.min(ms, job));
    this.#hasFired = job <= skipped;
    this.#onTime ??= trace.steps.length;
    behavior.skipped += skipped;
    trace.skipped += skipped;
    await advance(skipped);
  }

  /** Waits while a process computes or connects, as one does on the way to its first call. Returns whether any did. */
  async whileWorking(): Promise<boolean> {
    const stage = this.#stage;
    const deadline = performance.now() + timing.firstCall;
    let [idle, hasWorked] = [0, false];
    while (idle < 2 && stage.pauses.length === 0 && performance.now() < deadline) {
      const gateways = stage.deployment.running.map(({ gateway }) => gateway);
      const { other } = earliest(await Promise.all(gateways.map(({ timers }) => timers.advance(0))));
      idle = other > 0 && !gateways.some(({ isConnecting }) => isConnecting) ? idle + 1 : 0;
      hasWorked ||= idle === 0;
      await stage.wait(timing.confirmation);
    }
    return hasWorked;
  }

  /** Makes the next wait longer by the skipped time, and this and all later waits of the run real. */
  stopSkipping(): void {
    this.#owed ??= this.#stage.trace.skipped;
  }

  /** Ends all skipping if anything has depended on the time since the run's first skip. */
  async finish(): Promise<void> {
    const { trace, behavior, deployment } = this.#stage;
    if (trace.skipped === 0) return;
    const reads = await Promise.all(deployment.running.map(({ gateway }) => gateway.timers.endRun()));
    this.#examineSteps();
    if (reads.includes(true) || readsOwnTime(behavior, trace, trace.steps.slice(this.#onTime)))
      behavior.skipsWaits = false;
  }

  /** Returns the milliseconds until a server may send the service anything. */
  async #untilServersAct(): Promise<number> {
    const { running, sandbox } = this.#stage.deployment;
    if (running.some(({ gateway }) => gateway.isConnecting || gateway.hasTransaction || gateway.pending.length > 0))
      return 0;
    if (sandbox.guard.blocked.isRefusing) return 0;
    // The session of a process that has lost its connection can end at any moment.
    if (this.#stage.isDamaged && sandbox.data.has('zookeeper')) return 0;
    const delays = [...(await this.#stage.expiring()).values(), ...((await sandbox.broker?.delays())?.values() ?? [])];
    return delays.reduce((first, left) => Math.min(first, left), Number.POSITIVE_INFINITY);
  }

  /** Returns whether a job might have done something else if its time had really come. */
  #mayDependOnTime(): boolean {
    const tick = this.#examineSteps().filter((step) => !activityOf(step));
    return !this.#stage.behavior.skipsWaits || (this.#hasFired && hasPostponed(tick));
  }

  /** Returns the new steps. Requests and consumers have the right time until the first skip. */
  #examineSteps(): Execution[] {
    const { trace, behavior } = this.#stage;
    const steps = trace.steps.slice(this.#examined).filter((step) => trace.skipped > 0 || !activityOf(step));
    this.#examined = trace.steps.length;
    if (steps.filter((step) => asksForTime(behavior, step)).length > 0) behavior.skipsWaits = false;
    return steps;
  }
}
