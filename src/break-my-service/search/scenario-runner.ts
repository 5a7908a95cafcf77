/** Runs a scenario's cases on long-lived processes, and keeps one run's damage from affecting the next. */
import { type AppCase, failsCommand } from '../../common/protocol/app/cases.ts';
import type { AppWarning } from '../../common/protocol/app/results.ts';
import type { Text } from '../../common/text/text.ts';
import { readCatalogs } from '../deploy/data/catalog.ts';
import type { Deployment } from '../deploy/deployment.ts';
import { requireTraffic } from '../deploy/processes/connection-check.ts';
import { guessesToReview } from '../deploy/traffic/providers/guesses.ts';
import type { Behavior } from '../run/behavior.ts';
import { learnSchema } from '../run/job-clocks.ts';
import { isFinal } from '../run/record/checker.ts';
import { type CaseRun, isReached, type RunMode } from '../run/run-case.ts';
import { SetupError } from '../run/setup.ts';
import { warningKey } from '../run/warnings.ts';
import { AppFileError } from '../setup/service-file/app-file-error.ts';
import { hasSerial } from '../setup/service-file/invariant-lists.ts';
import { type Baseline, baselineNotes, rehearse, runBaseline, type SerialRunner } from './baseline.ts';
import { unlessBlocked } from './blocked-runs.ts';
import { Effects } from './effects.ts';
import { type Catalogs, type Footprint, footprintOf, union } from './footprint.ts';
import { mayFailForGood, withDrainedPool, withLastingFailure } from './lasting-failure.ts';
import { LateWork, looks } from './late-work.ts';
import { Memory } from './memory.ts';
import { isPassive, needsRealStartup } from './real-startup.ts';
import { afterRepeat } from './repeats.ts';
import { SavedSetup } from './saved-setup.ts';
import { writers } from './serial-differences.ts';
import { SerialOrders } from './serial-orders/serial-orders.ts';
import { responsesIn } from './serial-responses.ts';

const maxWarnings = 50;
/** With background work that takes this long, in milliseconds, a run without faults is not worth repeating. */
const verySlow = 2000;

/** What is known about the service's processes. It is shared by all scenarios of a session. */
export interface Condition {
  /** 'cold': a process is new or has reconnected. 'suspect': a process may not have recovered from a fault. */
  health: 'good' | 'cold' | 'suspect';
  /** Whether a run has finished, so that its effects can explain a failed `before` step. */
  hasRun: boolean;
  /** The scenarios that have given way to others before their crashes. */
  waiting?: Set<ScenarioRunner>;
  /** Whether the service's memory has affected a scenario. */
  remembers?: boolean;
  /** Whether any scenario has seen background work that only some of its runs have. */
  hasStrayWork?: boolean;
}

/** Receives a failed run before anything has confirmed it. */
export type OnFailure = (run: CaseRun) => Promise<void>;

export class ScenarioRunner implements SerialRunner {
  readonly deployment: Deployment;
  readonly behavior: Behavior;
  readonly scenario: string;
  readonly effects: Effects;
  baseline: Baseline = { runs: [], leases: new Map() };
  catalogs: Catalogs = new Map();
  /** The number of upcoming crashes for which spares are worth starting. */
  crashesLeft = 0;
  /** It is called at most once. */
  onSerialFailure: OnFailure | undefined;
  /** A run on instance A alone that preceded the baseline. */
  #rehearsal: CaseRun | undefined;
  readonly #condition: Condition;
  readonly #warnings = new Map<string, AppWarning>();
  readonly #memory: Memory;
  readonly #setup: SavedSetup;
  #late: LateWork;
  #serialOrders: SerialOrders | undefined;
  /** The number of cases that have run since a serial run last matched the baseline. */
  #unchecked = 0;
  #phase: string | undefined;
  #hasRequestWritten = false;
  /** The slow runs without faults that have passed. Shrinking a failure asks for them again and again. */
  readonly #passed = new Map<string, CaseRun>();
  /** The links whose drivers have recovered from a dropped reply, so that further drops need no check. */
  readonly #reconnecting = new Set<string | undefined>();
  /** The link on which the latest run dropped a request's reply or disturbed its call. */
  #dropped: string | undefined;
  /** The tables and keys that the runs have used since the baseline began. */
  #used: Footprint = union([]);

  constructor(deployment: Deployment, behavior: Behavior, condition: Condition, scenario: string) {
    this.deployment = deployment;
    this.behavior = behavior;
    this.scenario = scenario;
    this.effects = new Effects(deployment.sandbox.app, scenario);
    this.#condition = condition;
    this.#late = new LateWork(this);
    this.#memory = new Memory(this, condition.hasRun, (planned, mode) => this.#execute(planned, mode));
    this.#setup = new SavedSetup(this, this.#memory);
  }

  /** The distinct warnings of all runs so far, except those that the file allows. */
  get warnings(): AppWarning[] {
    return [...this.#warnings.values()].filter(({ name }) => !this.deployment.config.allow.includes(name));
  }

  get notes(): Text[] {
    return [...baselineNotes(this.deployment.sandbox.app, this.baseline), ...this.#memory.notes];
  }

  /** Why runs without a violation are not a pass. */
  get gap(): Text | undefined {
    return (
      this.#memory.gap ?? this.behavior.doubt ?? this.#serialOrders?.gap ?? guessesToReview(this.deployment.sandbox)
    );
  }

  /** Finds the mistakes in the scenario while only instance A is ready. */
  async rehearse(): Promise<void> {
    this.#rehearsal = await this.#memory.retry(() => rehearse(this.deployment.sandbox.app, this.scenario, this));
  }

  async prepare(): Promise<void> {
    const { sandbox } = this.deployment;
    this.#setup.drop();
    this.#serialOrders = undefined;
    // A spare's background work would add a third instance to the serial runs.
    if (!isPassive(this.deployment)) await this.deployment.discardSpares();
    this.baseline = await this.#memory.retry(() => runBaseline(sandbox.app, this.scenario, this, this.#rehearsal));
    this.#rehearsal = undefined;
    this.#passed.clear();
    this.catalogs = await readCatalogs(sandbox);
    if (learnSchema(this.behavior, this.deployment, this.scenario, [...this.catalogs.values()])) return this.prepare();
    const { runs, violated } = this.baseline;
    this.#used = footprintOf(
      runs.flatMap(({ stage }) => stage.trace.steps),
      this.catalogs,
    );
    const scenario = this.deployment.scenario(this.scenario);
    if (hasSerial(scenario) || (scenario.proposesSerial && scenario.proposed))
      this.#serialOrders = await SerialOrders.of(sandbox, scenario, this.effects.writtenTables, runs);
    if (violated || this.#late.isSuspected) await this.requireSettled((violated ?? (runs[0] as CaseRun)).planned);
  }

  /**
   * Calls `work`, and checks that its runs tested what the first run tested, unless it returns a finding. If they did
   * not, calls it again, with a restart before each run.
   * @param shareRestart waits for new processes that other scenarios use too, and calls its argument on them
   * @throws AppFileError if background work writes after `settle`.
   */
  verified<T>(
    work: () => Promise<T>,
    isFinding: (result: T) => boolean,
    shareRestart?: (compare: () => Promise<boolean>) => Promise<void>,
  ): Promise<T> {
    const { signal } = this.deployment.sandbox;
    const verify = async (beforePass = false): Promise<void> => {
      signal.throwIfAborted();
      await this.recover(true);
      this.#stockSpares();
      const shares = beforePass && this.#memory.isInherited && !this.#condition.remembers ? shareRestart : undefined;
      const endedAt = performance.now();
      let mayHaveTimers = beforePass;
      await shares?.(async () => {
        // A timer that this scenario has started would have fired during the runs of the others.
        mayHaveTimers = this.#condition.hasStrayWork || performance.now() - endedAt < looks.withoutJob;
        return !this.#condition.remembers && this.#memory.compareShared();
      });
      await this.requireSettled((this.baseline.runs[0] as CaseRun).planned, mayHaveTimers);
      await this.#memory.requireLikeFresh(this.baseline.runs);
    };
    return this.#memory.retry(async (isRepeated) => {
      if (isRepeated) await this.prepare();
      const result = await work().catch(async (error: unknown) => {
        if (error instanceof AppFileError && !this.#late.wasFound) await verify();
        throw error;
      });
      if (!isFinding(result)) await verify(true).catch((error: unknown) => signal.aborted || Promise.reject(error));
      return result;
    });
  }

  requireSettled(planned: AppCase, beforePass = false): Promise<void> {
    return this.#late.look(planned, (mode) => this.#runCase(planned, mode), beforePass);
  }

  async serial(order: number[], purpose: RunMode['purpose'], expected?: CaseRun): Promise<CaseRun> {
    const { deployment, behavior } = this;
    const planned = { scenario: this.scenario, order, faults: [] };
    let run = await this.#execute(planned, { purpose }, async (failed) => {
      if (failed.violation?.kind === 'failOn') return;
      await this.onSerialFailure?.(failed);
      this.onSerialFailure = undefined;
    });
    requireTraffic(deployment.sandbox, deployment.processes, responsesIn([run]));
    this.#condition.hasRun = true;
    if (await deployment.addCopies()) {
      // A process has connected on first use. The runs that count must all meet the same, new processes.
      await deployment.restartAll();
      run = await this.#execute(planned, { purpose });
    }
    const { before } = deployment.scenario(this.scenario);
    const hasJobs = behavior.polls.size > 0 || deployment.processes.some(({ worker }) => worker);
    if (before.length > 0 && hasJobs && !behavior.holdsPolls && !this.#hasRequestWritten && !writers(run).length) {
      // Only a job can change the data, and it may have done so before the run began.
      behavior.holdsPolls = true;
      this.#late = new LateWork(this);
      run = await this.#execute(planned, { purpose });
    }
    this.#hasRequestWritten ||= writers(run).length > 0;
    if (run.violation || !this.#hasRequestWritten) await this.#memory.requireLikeFresh([run], true);
    const earlier = expected ?? this.#rehearsal;
    const isComparable = earlier && `${earlier.planned.order}` === `${order}`;
    if (isComparable && !(await this.#memory.compare(earlier, run))) run = await this.#execute(planned, { purpose });
    this.#unchecked = 0;
    this.#serialOrders?.learn(run);
    return this.#withWarnings(run);
  }

  async run(planned: AppCase, onFailure?: OnFailure): Promise<CaseRun> {
    const { deployment } = this;
    const condition = this.#condition;
    const kinds = planned.faults.map(({ fault }) => fault);
    // An interleaving needs two warm instances, because a slow request looks like a blocked one.
    const mayBeCold = kinds.includes('crash') || kinds.includes('duplicate') || planned.faults.some(failsCommand);
    const key = JSON.stringify([planned, this.behavior.checksProposals]);
    const known = this.#passed.get(key);
    if (known) return known;
    const missing = kinds.length > 0 ? (this.#serialOrders?.missingFor(planned) ?? []) : [];
    if (missing.length > 0) await this.recover();
    for (const one of missing)
      this.#serialOrders?.learn(await this.#execute({ ...planned, oneInstance: undefined, ...one, faults: [] }, {}));
    // The next kind of fault can replace a process, and with it the evidence that its memory affected earlier runs.
    const phase = kinds.includes('crash') ? 'crash' : kinds.some((kind) => kind !== 'pause') ? 'damage' : this.#phase;
    if (phase !== this.#phase || condition.health === 'suspect' || !mayBeCold)
      await this.recover(phase !== this.#phase);
    this.#phase = phase;
    const crashesCallee = planned.faults.some((one) => one.fault === 'crash' && failsCommand(one));
    const isSpareSafe = deployment.config.spare && !this.#needsStartup;
    if (!isSpareSafe) await deployment.discardSpares();
    const mayUseSpare = this.crashesLeft > 0 && isSpareSafe;
    if (mayUseSpare) this.#stockSpares();
    if (mayUseSpare && kinds.includes('crash') && !crashesCallee) await deployment.untilSpareIsReady();
    const run = await this.#execute(planned, { mayUseSpare }, onFailure);
    if (run.violation?.kind === 'serial' && this.#serialOrders?.doubt(planned)) {
      const again = await this.run(planned);
      return this.#serialOrders?.differenceOf(run.stage, []) ? afterRepeat(run, again) : again;
    }
    if (this.#setup.doubts(run)) {
      await this.#setup.check();
      this.#setup.drop(true);
      const again = await this.run(planned);
      if (again.violation && this.#serialOrders) this.#setup.confirm();
      return afterRepeat(run, again);
    }
    if (!isReached(run) && planned.faults[0]?.request && run.stage.injected.length === 0) condition.health = 'suspect';
    if (isReached(run)) this.#unchecked++;
    if (kinds.length === 0 && !run.violation && this.behavior.reaction > verySlow) this.#passed.set(key, run);
    if (run.violation && !isFinal(run.violation)) await this.requireSettled(planned);
    if (kinds.includes('crash') && !run.violation && !this.#needsStartup) await this.#memory.compareReplacement(run);
    // The run itself can show that startup matters. A failure is always confirmed with a real restart.
    if (!run.stage.usedSpare || !(run.violation || this.#needsStartup)) return this.#afterward(this.#withWarnings(run));
    await deployment.discardSpares();
    await this.recover();
    return this.#withWarnings(await this.#execute(planned, {}));
  }

  get #needsStartup(): boolean {
    return needsRealStartup(this.deployment, this.deployment.scenario(this.scenario), this.#used, this.catalogs);
  }

  /** Starts the spares for the next crashes, including those of the waiting scenarios. */
  #stockSpares(): void {
    const { deployment } = this;
    const runners = new Set([this, ...(isPassive(deployment) ? (this.#condition.waiting ?? []) : [])]);
    const users = [...runners].filter((one) => one.crashesLeft > 0 && deployment.config.spare && !one.#needsStartup);
    deployment.stockSpares(users.reduce((sum, { crashesLeft }) => sum + crashesLeft, 0));
  }

  /** Runs a case with changed traffic. It is not what the service does, so the search learns nothing from it. */
  async experiment(planned: AppCase, mode: RunMode): Promise<CaseRun> {
    await this.recover();
    const run = await this.#runCase(planned, mode);
    const { isDamaged, trace } = run.stage;
    if (isDamaged || trace.steps.some(({ reply }) => reply?.error)) this.#condition.health = 'suspect';
    return run;
  }

  /** Recovers from a fault at once if the service may not recover by itself, because that is the run's failure. */
  async #afterward(run: CaseRun): Promise<CaseRun> {
    const [expected] = this.baseline.runs;
    if (!expected || this.#condition.health !== 'suspect' || this.#memory.restarts || !mayFailForGood(run)) return run;
    const [dropped, again] = [this.#dropped, (): Promise<CaseRun> => this.#execute(expected.planned, {})];
    const first = await again();
    const lasting = await withLastingFailure(run, expected, first, again);
    const checked = await withDrainedPool(lasting, first, () => this.#execute(run.planned, {}));
    if (checked !== lasting || this.#memory.differ(expected, first)) return checked;
    if (dropped) this.#reconnecting.add(dropped);
    this.#unchecked = 0;
    this.#condition.health = 'good';
    return checked;
  }

  /**
   * Repeats a serial run after a fault, and restarts the service if the fault has changed its behavior.
   * @param isDue whether to repeat all serial runs, even if no run has done any visible damage
   */
  async recover(isDue = false): Promise<void> {
    if (isDue) await this.#setup.check();
    const isDamaged = this.#condition.health !== 'good';
    if (this.#memory.restarts || !(isDamaged || (isDue && this.#unchecked > 0))) return;
    const dropped = this.#dropped;
    for (const expected of this.baseline.runs.slice(0, isDue ? undefined : 1)) {
      const run = await this.#execute(expected.planned, {});
      const isBroken = responsesIn([run]).some(({ status = 500 }) => status >= 500);
      // One restart is enough if no other run was affected.
      if (isDamaged && (this.#unchecked <= 1 || isBroken) && this.#memory.differ(expected, run)) {
        await this.deployment.restartAll();
        await this.#execute(expected.planned, {});
      } else if ((await this.#memory.compare(expected, run)) && dropped) this.#reconnecting.add(dropped);
    }
    this.#unchecked = 0;
    this.#condition.health = 'good';
  }

  /** Leaves working processes for the next scenario. */
  async handOver(): Promise<void> {
    this.#setup.drop();
    if (this.crashesLeft > 0) this.#condition.waiting = new Set(this.#condition.waiting).add(this);
    this.#unchecked = 0;
    this.#condition.remembers ||= this.#memory.restarts;
    this.#condition.hasStrayWork ||= this.#late.hasStrayWork;
    await (this.#memory.restarts ? this.deployment.restartAll() : this.recover());
    this.#condition.health = 'good';
  }

  #runCase(planned: AppCase, given: RunMode): Promise<CaseRun> {
    const mode = { ...given, serialOrders: this.#serialOrders };
    return unlessBlocked(this.deployment.sandbox, () => this.#runOnce(planned, mode));
  }

  async #runOnce(planned: AppCase, mode: RunMode): Promise<CaseRun> {
    const { deployment } = this;
    if (this.#memory.restarts) await deployment.restartAll();
    return this.#setup.run(planned, mode).catch(async (error: unknown) => {
      if (!(error instanceof SetupError) || !this.#condition.hasRun) throw error;
      await deployment.restartAll();
      return this.#setup.run(planned, mode);
    });
  }

  async #execute(planned: AppCase, mode: RunMode, onFailure?: OnFailure): Promise<CaseRun> {
    let run = await this.#runCase(planned, mode);
    if (run.violation) await onFailure?.(run);
    this.#late.record(run);
    // A failure, or a job that reads the clock, counts only in real time.
    if (run.violation) this.behavior.skipsWaits = false;
    const wasHurried = !this.behavior.skipsWaits && run.stage.trace.skipped > 0 && !mode.lingers;
    if (wasHurried || (mode.purpose !== 'observe' && this.#late.mayBeChance(run))) {
      if (run.stage.isDamaged) await this.deployment.restartAll();
      run = afterRepeat(run, await this.#runCase(planned, mode));
    }
    this.effects.record(run);
    this.#used = union([
      this.#used,
      footprintOf(
        run.stage.trace.steps.filter(({ isStartup }) => !isStartup),
        this.catalogs,
      ),
    ]);
    const [first, second] = run.stage.injected;
    const { fault, service, server, request } = first?.fault ?? {};
    const isDropped = fault === 'drop-reply' || (fault !== 'crash' && first?.step.command.call);
    // A ZooKeeper client that reconnects can still own a znode that it does not know about.
    this.#dropped =
      isDropped && request && !(second && failsCommand(second.fault)) && server !== 'zookeeper'
        ? `${service}>${server}`
        : undefined;
    if (run.stage.isDamaged)
      this.#condition.health = this.#reconnecting.has(this.#dropped) || wasReplaced(run) ? 'cold' : 'suspect';
    return run;
  }

  #withWarnings(run: CaseRun): CaseRun {
    for (const warning of run.warnings) {
      const key = warningKey(warning);
      if (!this.#warnings.has(key) && this.#warnings.size < maxWarnings) this.#warnings.set(key, warning);
    }
    return run;
  }
}

/** Returns whether each process that got a fault has been replaced by one that has not loaded the run's data. */
function wasReplaced({ stage: { injected, deployment, trace } }: CaseRun): boolean {
  if (trace.steps.some(({ isStartup, command }) => isStartup && command.statement.role === 'read')) return false;
  return injected.every(
    ({ fault, step }) =>
      fault.fault !== 'restart-broker' &&
      !deployment.running.some(({ gateway }) => gateway === step.command.connection.gateway),
  );
}
