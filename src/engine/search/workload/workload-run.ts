/**
 * Runs a workload under a fault schedule. After the script, every run heals its faults, skips time, sends a new request
 * to the same processes and redelivers the old ones. The history is checked after each stage, and the run ends at the
 * first violation so that later requests cannot repair the damage.
 */
import { setTimeout as delay } from 'node:timers/promises';
import type { Interval } from '../../../common/run-model/fault-intervals.ts';
import { type Operation, operationsOf } from '../../../common/run-model/operations.ts';
import { runModelOf } from '../../../common/run-model/run-model.ts';
import type { CheckResult } from '../../checkers/core/check-result.ts';
import { isLatestServed, probeDelays } from '../../checkers/core/contract.ts';
import { needsFinishedRun } from '../../checkers/core/interrupted-run.ts';
import { linearize, stateAt } from '../../checkers/core/model/linearize.ts';
import type { Checker } from '../../plan.ts';
import { ClientError } from '../../processes/client-errors.ts';
import type { Stage } from '../../stage/stage.ts';
import type { Schedule } from '../fault-schedule.ts';
import { randomFrom } from '../random.ts';
import { type Bystanders, ScheduleInjector } from '../schedule-injector.ts';
import { blockedAfter, finishes, untilQuiet } from './blocking.ts';
import { allInputs, baseSteps } from './generate-scripts.ts';
import { inLockstep } from './lockstep.ts';
import { ProcessTracker } from './process-tracker.ts';
import { type Activity, type ScriptStep, same } from './script.ts';
import type { Driver, Work, Workload } from './workload.ts';

/** How long requests may be blocked before a recovery pass runs, in milliseconds. */
const recoveryInterval = 1000;
/** The real duration of an idle period for programs whose timers cannot be skipped, in milliseconds. */
export const realIdleMs = 6000;
/** The number of requests and the number of calls that one redelivery repeats. */
const maxRedelivered = 6;

export interface RunSetup {
  readonly workload: Workload;
  readonly check: Checker;
  /** The processes that run the code under test. */
  readonly tested: readonly string[];
  readonly supervised: readonly string[];
  /** Receives the time between the script's 'inject' step and its end. */
  readonly onWindow?: ((window: Interval) => void) | undefined;
}

export class WorkloadRun implements Bystanders {
  readonly #stage: Stage;
  readonly #setup: RunSetup;
  readonly #schedule: Schedule;
  readonly #tracker: ProcessTracker;
  readonly #injector: ScheduleInjector;
  readonly #started = Promise.withResolvers<Driver<unknown>>();
  readonly #sent: unknown[] = [];
  /** Functions that deliver each distinct recorded call again. */
  readonly #calls = new Map<string, () => Work>();
  readonly #pending = new Set<Promise<unknown>>();
  #timeLeft: number;
  #injectedFrom: number | undefined;
  /** The first request timeout. It fails the run if a request is still open after the faults have healed. */
  #timeout: ClientError | undefined;

  constructor(stage: Stage, setup: RunSetup, schedule: Schedule) {
    this.#stage = stage;
    this.#setup = setup;
    this.#schedule = schedule;
    this.#timeLeft = setup.workload.horizon;
    this.#tracker = new ProcessTracker(stage);
    this.#injector = new ScheduleInjector(stage, schedule.faults, setup.supervised, this);
    stage.listen((event) => {
      if (event.type !== 'invoke' || event.service !== undefined) return;
      const { process, operation, value } = event;
      if (!setup.workload.redelivered?.[process]?.includes(operation)) return;
      this.#calls.set(JSON.stringify([process, operation, value]), () => stage.client(process).ask(operation, value));
    });
  }

  /** @param instead Replaces the script and the stages that follow it. */
  async run(instead?: () => Promise<void>): Promise<void> {
    const { seed, faults, script } = this.#schedule;
    const { workload } = this.#setup;
    try {
      await this.#injector.start(script?.steps.includes('inject'));
      const context = { stage: this.#stage, tracker: this.#tracker, random: randomFrom(seed), faults };
      this.#started.resolve(await workload.start(context));
      if (!script?.backlog) await this.#startBackground(false);
      await instead?.();
      for (const step of instead ? [] : (script?.steps ?? baseSteps(workload))) if (!(await this.#step(step))) return;
      if (this.#injectedFrom !== undefined) this.#setup.onWindow?.({ from: this.#injectedFrom, to: this.#now() });
      if (script?.backlog) await this.#startBackground(true);
      if (!(await this.#checkpoint()) || instead) return;
      await this.#skipTime(1);
      // The new request comes first, because code often deletes old records while it handles a request.
      if (!(await this.#probe())) return;
      if (await this.#redeliver((work) => this.#wait(work))) await this.#checkpoint();
    } finally {
      await this.#injector.stop();
    }
  }

  recover(): Promise<unknown> {
    return this.#track((driver) => driver.recover?.());
  }

  send(input: string): Promise<unknown> {
    const request = this.#generate(input);
    return this.#track((driver) => driver.send(request));
  }

  async perform(activities: readonly Activity[], patient = false): Promise<void> {
    const blocked: Promise<unknown>[] = [];
    const others = this.#schedule.script?.others ?? Object.keys(this.#setup.workload.inputs);
    const ends = (work: Promise<unknown>, quiet?: number): Promise<boolean> =>
      patient ? work.then(() => true) : finishes(this.#stage, work, quiet);
    // Once one activity is blocked, the next ones usually wait for the same lock, so they get less time.
    const attempt = async (work: Promise<unknown>): Promise<void> => {
      if (!(await ends(work, blockedAfter / (1 + 2 * blocked.length)))) blocked.push(work);
    };
    for (const activity of activities) {
      if (activity === 'time') await this.#skipTime(1 / 2);
      else if (activity === 'duplicates') await this.#redeliver(attempt);
      else if (activity === 'recovery') await ends(this.recover(), this.#setup.workload.recoveryTimeout);
      else if (activity === 'another') await attempt(this.send('ordinary'));
      else for (const input of others) await attempt(this.send(input));
    }
    if (blocked.length > 1) await finishes(this.#stage, Promise.all(blocked), blockedAfter / 2);
  }

  async fastForward(until: Promise<unknown>, steps: number): Promise<void> {
    const skipped = await this.#stage.fastForward({ maxSkip: this.#timeLeft / 2, steps, until });
    this.#timeLeft -= skipped;
  }

  /** Returns false if the run must end because the history has a violation. */
  async #step(step: ScriptStep): Promise<boolean> {
    if (typeof step !== 'string') {
      await this.#restarted();
      const send = (): Promise<void> => this.#wait(Promise.all(step.map((input) => this.send(input))));
      await (this.#schedule.script?.lockstep ? inLockstep(this.#stage, this.#setup.tested, send) : send());
      return true;
    }
    if (step === 'inject') {
      this.#injectedFrom = this.#now();
      await this.#injector.armPoints();
      return true;
    }
    if (!(await this.#checkpoint())) return false;
    if (step === 'redeliver') await this.#redeliver((work) => this.#wait(work));
    if (step === 'idle') {
      if (!this.#stage.canSkipTimers) await delay(realIdleMs, undefined, { signal: this.#stage.signal });
      await this.#skipTime(1 / 2);
    }
    return true;
  }

  /** @param inTurn Whether each process works through its backlog before the next one starts. */
  async #startBackground(inTurn: boolean): Promise<void> {
    for (const [i, process] of (this.#setup.workload.background ?? []).entries()) {
      if (inTurn && i > 0) await untilQuiet(this.#stage);
      this.#tracker.keepRunning(process, () => this.#stage.client(process).ask('run', {}));
    }
  }

  /** Waits for faults to heal and for work to finish. Returns whether the history is free of violations. */
  async #checkpoint(): Promise<boolean> {
    let result = await this.#settle();
    if (result.outcome === 'violated' && needsFinishedRun(result)) result = await this.#checkAfterBackgroundWork();
    const isOpen = ({ invoke, completion }: Operation): boolean =>
      !completion && invoke.parent === undefined && invoke.operation !== 'run';
    if (this.#timeout && [...operationsOf(this.#stage.history()).values()].some(isOpen)) throw this.#timeout;
    return result.outcome !== 'violated';
  }

  /** Checks again once the processes are idle, because the code can start background work after the workload settles. */
  async #checkAfterBackgroundWork(): Promise<CheckResult> {
    await untilQuiet(this.#stage);
    if (!this.#setup.workload.eventual) {
      await this.#stage.refreshState();
      return this.#setup.check(this.#stage.history());
    }
    if (!this.#stage.canSkipTimers) await untilQuiet(this.#stage, recoveryInterval);
    await this.#skipTime(1 / 4);
    await untilQuiet(this.#stage);
    return this.#settle();
  }

  async #settle(): Promise<CheckResult> {
    const driver = await this.#started.promise;
    for (let injected = -1; injected !== this.#injector.injected || this.#injector.isActive; ) {
      injected = this.#injector.injected;
      await this.#injector.healed();
      await this.#restarted();
      while (this.#pending.size > 0) await this.#wait(Promise.all(this.#pending));
      // Recovery can come long after an outage, when the surviving process has already cleaned up its records.
      if (this.#injector.takeOutage()) await this.#skipTime(1 / 4);
      const settling = driver.settle?.(this.#sent) ?? Promise.resolve();
      while (!(await finishes(this.#stage, settling, recoveryInterval))) await this.#endBackoff();
      await settling;
      await this.#stage.refreshState();
    }
    return this.#setup.check(this.#stage.history());
  }

  /** Skips the backoff or lease that stalled work may be waiting for after a fault. */
  async #endBackoff(): Promise<void> {
    const { injected, isActive } = this.#injector;
    if (this.#setup.workload.eventual && injected > 0 && !isActive) await this.#skipTime(1 / 16);
  }

  /** Sends ordinary requests until one is served. The contract fails the run if none is. */
  async #probe(): Promise<boolean> {
    const driver = await this.#started.promise;
    for (const ms of probeDelays) {
      if (ms > 0) await delay(ms, undefined, { signal: this.#stage.signal });
      const injected = this.#injector.injected;
      // A request that hangs in a healthy system fails the run.
      const request = this.#generate('ordinary');
      await endOf(driver.probe?.(request) ?? driver.send(request)).catch((error: unknown) => {
        if (injected === this.#injector.injected) throw error;
      });
      if (!(await this.#checkpoint())) return false;
      if (isLatestServed(this.#stage.history(), this.#setup.workload.contract)) break;
    }
    return true;
  }

  /** Delivers the earliest requests, calls and messages again, oldest last. Returns whether there were any. */
  async #redeliver(wait: (work: Promise<unknown>) => Promise<unknown>): Promise<boolean> {
    const driver = await this.#started.promise;
    const requests = this.#setup.workload.repeatable ? this.#sent : [];
    const deliveries = [
      ...(driver.redeliver ? [() => driver.redeliver?.()] : []),
      ...requests.slice(0, maxRedelivered).map((request) => () => driver.send(request)),
      ...[...this.#calls.values()].slice(0, maxRedelivered),
    ];
    for (const deliver of deliveries.reverse()) await wait(this.#track(deliver));
    return deliveries.length > 0;
  }

  /** @param share The fraction of the remaining horizon that the skip may use. */
  async #skipTime(share: number): Promise<void> {
    const maxSkip = Math.floor(this.#timeLeft * share);
    if (maxSkip <= 0) return;
    this.#timeLeft -= maxSkip;
    const skipped = await this.#stage.skipTime({ maxSkip });
    this.#timeLeft += maxSkip - skipped;
  }

  /** Waits for work. Abandoned transactions can block it, so recovery runs periodically, as it would in production. */
  async #wait(work: Promise<unknown>): Promise<void> {
    let isRecovering = false;
    while (!(await finishes(this.#stage, work, recoveryInterval))) {
      await this.#endBackoff();
      if (isRecovering || this.#injector.isActive) continue;
      isRecovering = true;
      void this.recover().then(() => {
        isRecovering = false;
      });
    }
  }

  /** Waits for killed processes to restart, unless the schedule leaves a process down for good. */
  async #restarted(): Promise<void> {
    if (!this.#schedule.faults.some(({ kind, until }) => kind === 'kill' && !until)) await this.#tracker.allUp();
  }

  #generate(input: string): unknown {
    if (input === same) return this.#sent.at(-1) ?? this.#generate('ordinary');
    const generator = allInputs(this.#setup.workload)[input];
    if (!generator) throw new Error(`The workload has no input '${input}'.`);
    this.#sent.push(generator.generate(this.#sent.length + 1, this.#sent, (id) => this.#state(id)));
    return this.#sent.at(-1);
  }

  /** A paused request is not part of the state, so the requests that overtake it compete for the same data. */
  #state(id: string | undefined): unknown {
    const { model } = this.#setup.workload;
    const subject = model?.read(runModelOf(this.#stage.history())).find((one) => one.id === id);
    if (!model || !subject) throw new Error(`The workload's model has no subject '${id}'.`);
    return stateAt(subject.initial, linearize(model, { ...subject, final: undefined }));
  }

  #now(): number {
    return this.#stage.history().at(-1)?.time ?? 0;
  }

  #track(begin: (driver: Driver<unknown>) => Work | undefined): Promise<unknown> {
    const work: Promise<unknown> = this.#started.promise
      .then((driver) => endOf(begin(driver)))
      .catch((error: unknown) => {
        if (error instanceof ClientError && error.code === 'hung') this.#timeout ??= error;
      })
      .then(() => this.#pending.delete(work));
    this.#pending.add(work);
    return work;
  }
}

async function endOf(work: Work | undefined): Promise<unknown> {
  return work && 'done' in work ? work.done : work;
}
