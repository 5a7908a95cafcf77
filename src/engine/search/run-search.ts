/** Searches a plan for a schedule that breaks the code under test, and reports what was covered. */

import { toPublishedFault } from '../../common/faults/published-faults.ts';
import type { HistoryEvent, Verdict } from '../../common/protocol/history.ts';
import { withoutFailures } from '../../common/protocol/injection-results.ts';
import type { ProgressCount } from '../../common/protocol/ipc-responses.ts';
import { isSupplement, type SearchExtent, type SearchResult } from '../../common/protocol/search-result.ts';
import type { Interval } from '../../common/run-model/fault-intervals.ts';
import { type Text, text } from '../../common/text/text.ts';
import { isProven } from '../../common/verdicts/failure-kinds.ts';
import { isFailure } from '../../common/verdicts/scene-evidence.ts';
import { CodeCoverage } from '../coverage/code-coverage.ts';
import { PassingRuns } from '../diagnosis/passing-runs.ts';
import { killOrphanProcesses } from '../processes/orphan-processes.ts';
import { ProcessPool } from '../processes/process-pool.ts';
import { isReloadableFile } from '../processes/reloadable-code.ts';
import type { PlanRunner, RunResult } from '../run/plan-runner.ts';
import type { RunRequest } from '../run/run.ts';
import { countCases } from './case-count.ts';
import { describeFault, describeInterleaving, describeSchedule } from './descriptions.ts';
import { replayRounds } from './failure-replay.ts';
import { casesForFile } from './fault-case-plan.ts';
import type { Schedule } from './fault-schedule.ts';
import { InjectionCoverage } from './injection-coverage.ts';
import { isCall } from './injection-points.ts';
import { InterleavingCoverage } from './interleaving-coverage.ts';
import { extendedFor } from './interleavings.ts';
import { longOutages } from './long-outages.ts';
import { partitionsOf, systematicCount } from './partitions.ts';
import { pick, randomFrom, seedAt } from './random.ts';
import { stepsOf } from './run-interleaving.ts';
import { byPriority, spreadAmong } from './run-order.ts';
import { outcomeOf } from './run-trace.ts';
import { type Capacity, isInconclusive } from './schedule-runner.ts';
import type { Found, SearchOutcome } from './search-loop.ts';
import { type SearchPlan, type SearchSpace, scheduledPlan, testedIn } from './search-plan.ts';
import { type SearchOptions, search } from './seeded-search.ts';
import { batchSizeOf } from './workload/batch-size.ts';
import { requestsOf } from './workload/fewer-requests.ts';
import { capacityOf, randomScript, systematicScripts } from './workload/generate-scripts.ts';
import { situationScripts } from './workload/situation-runs.ts';
import { reachedIn } from './workload/situations.ts';

export interface RunSearchOptions extends Pick<RunRequest, 'label' | 'signal'> {
  readonly plan: SearchPlan;
  /** The same seed yields the same schedules in the same order. */
  readonly seed: number;
  readonly seconds: number;
  /** The maximum number of schedules. */
  readonly maxRuns?: number | undefined;
  readonly extent?: SearchExtent | undefined;
  /** The schedule to run if the extent is 'replay'. */
  readonly lastFailure?: Schedule | undefined;
  /** Replaces `lastFailure` with a minimal schedule for this very code, which needs neither planning nor shrinking. */
  readonly knownFailure?: Schedule | undefined;
  /** Collects the fault cases that ran at each injection point. */
  readonly map?: InjectionCoverage;
  /**
   * @param fraction The fraction of the time budget that has been used.
   * @param count The cases of a complete search, known after the first run. The total grows as points are discovered.
   */
  progress?(message: Text, fraction: number, count?: ProgressCount): void;
  onRun?(run: RunResult, schedule: Schedule): void;
  /**
   * Called with partial results when the search is aborted, before its promise rejects. A failing schedule in these
   * results might not have been minimized yet.
   */
  onAborted?(partial: SearchReport): Promise<void> | void;
}

export interface SearchFailure extends Omit<Extract<SearchResult, { found: true }>, 'playbacks' | 'verdict' | 'file'> {
  /** The minimized schedule. The `run` field contains a failing run of this schedule. */
  readonly minimized: Schedule;
  readonly run: RunResult;
  readonly replays: Found<Schedule>['replays'];
  readonly passing: PassingRuns;
}

export type SearchReport = SearchFailure | Extract<SearchResult, { found: false }>;

/** The maximum number of unconfirmed failures in a report. */
const maxUnconfirmed = 5;

type Runner = Pick<PlanRunner, 'run'> & { readonly scheduler: Capacity };

/** Creates an empty coverage map for the fault cases that apply to the plan's code. */
export function coverageFor({ space: { faultCases }, processes, workload }: SearchPlan): InjectionCoverage {
  return new InjectionCoverage(
    faultCases && processes.reduce((cases, { file }) => casesForFile(cases, file), faultCases),
    workload,
  );
}

/**
 * @throws HumanError if the code cannot run at all or a server is down.
 * @throws The signal's reason if aborted.
 */
export async function runSearch(runner: Runner, options: RunSearchOptions): Promise<SearchReport> {
  const underTest = options.plan.processes.filter(({ fixture }) => !fixture);
  const reloadable = await Promise.all(underTest.map(({ file }) => isReloadableFile(file)));
  if (reloadable.includes(false)) return explore(runner, options);
  const pool = new ProcessPool();
  try {
    return await explore(runner, options, pool);
  } finally {
    await pool.close();
    await killOrphanProcesses(pool.mark).catch(() => {});
  }
}

async function explore(runner: Runner, options: RunSearchOptions, pool?: ProcessPool): Promise<SearchReport> {
  const { plan, label, seed, seconds, maxRuns, extent, signal, progress = () => {}, map = coverageFor(plan) } = options;
  const [{ space }, { knownFailure }] = [plan, options];
  /** Maps each failing verdict to the run that produced it. */
  const failedRuns = new Map<Verdict, RunResult>();
  const orders = space.race && !isSupplement(extent) ? new InterleavingCoverage(space.race) : undefined;
  const [code, passing] = [new CodeCoverage(), new PassingRuns()];
  const { model, situations = {} } = plan.workload;
  const unreached = new Set(isSupplement(extent) ? [] : Object.values(situations));
  const generates = space.generateScripts ?? true;
  let [batchSize, missedWindows] = [0, 0];
  const partitions = (): Schedule[] =>
    (space.partitions ? partitionsOf(space.partitions, map.usualPoints) : []).map((fault) => ({
      seed,
      faults: [fault],
    }));
  /** The scenarios, generated scripts and partitions that have not run to a conclusion. */
  const untried = new Set<Schedule>();
  let required = 0;
  const addRequired = (schedules: readonly Schedule[]): void => {
    for (const schedule of schedules) untried.add(schedule);
    required += schedules.length;
  };
  let outageBatchSize = -1;
  /** Returns the long outages, unless they have already run with a workload that exceeds the current batch size. */
  const outages = (): Schedule[] => {
    if (!generates || outageBatchSize >= Math.min(batchSize, capacityOf(plan.workload))) return [];
    outageBatchSize = batchSize;
    return longOutages(plan.workload, space.bestEffort ?? [], batchSize, seedAt(seed, 0));
  };
  const firstRound = (): Schedule[] => {
    const workloads = [
      ...(space.scenarios ?? []).map((scenario) => ({ scenario })),
      ...outages(),
      ...situationScripts(plan.workload).map((script) => ({ script })),
      ...(generates ? systematicScripts(plan.workload, batchSize) : []).map((script) => ({ script })),
    ].map((one) => ({ seed: seedAt(seed, 0), faults: [], ...one }));
    const cuts = partitions().slice(0, systematicCount(space.partitions));
    addRequired([...workloads, ...cuts]);
    // A quorum hides most single faults, so its partitions run early.
    const [early, late] = space.partitions?.quorum ? [[...cuts, ...workloads], []] : [workloads, cuts];
    return [...spreadAmong(early, map.schedules(seed, byPriority)), ...late];
  };
  // Batch sizes in recovery code are known only after faults have made that code run.
  const lastRound = (): readonly Schedule[] => {
    const crashes = batchSize < capacityOf(plan.workload) ? map.crashBeyond(batchSize) : [];
    const schedules = [...crashes, ...outages()];
    addRequired(schedules);
    return schedules;
  };
  const rounds = extent === 'random' ? [] : [firstRound, ...map.followUps(seed), lastRound];
  let timeNotSkipped = false;
  const began = performance.now();
  let runs = 0;
  let firstFailure: Found<Schedule> | undefined;
  let hasRunAllRounds = false;
  const count = (): ProgressCount | undefined => {
    const coverage = { ...map.result, ...orders?.result };
    if (isSupplement(extent) || (!coverage.places && required === 0)) return undefined;
    const others = { done: required - untried.size, total: required };
    return countCases(coverage, others, hasRunAllRounds && failedRuns.size === 0 && unreached.size === 0);
  };
  const strategy: SearchOptions = {
    faults: space.faults,
    rounds: extent === 'replay' && options.lastFailure ? replayRounds(options.lastFailure, rounds) : rounds,
    orders: () => orders?.schedules(seed) ?? [],
    *extras() {
      hasRunAllRounds = true;
      // Pairs combine the planned cases, even if those have not run.
      if (extent === 'random') map.schedules(seed);
      const cuts = partitions().slice(systematicCount(space.partitions));
      for (const pair of map.pairs(seed)) yield* [pair, ...cuts.splice(0, 1)];
    },
    vary(one) {
      if (!generates || one.seed % 2 === 0) return one;
      const [random, { pauses }] = [randomFrom(one.seed), map];
      const hasPause = one.seed % 4 === 3 && pauses.length > 0;
      const script = randomScript(plan.workload, random, hasPause);
      return { ...one, script, ...(hasPause && { faults: [pick(random, pauses)] }) };
    },
    requestsOf: (schedule) => requestsOf(plan.workload, schedule),
    isRelated: (failed, other) => map.areRelated(failed, other),
    seed,
    budget: seconds * 1000,
    maxRuns,
    extent,
    ...(knownFailure && { rounds: [() => [knownFailure]], extent: 'brief' }),
    signal,
    progress: (message, fraction) => progress(message, fraction, count()),
    room: runner.scheduler,
    async tryOut(schedule, ends) {
      let window: Interval | undefined;
      const scheduled = scheduledPlan(plan, schedule, (one) => {
        window = one;
      });
      const request = { plan: scheduled, label, signal: ends, coverage: true };
      const isRequired = untried.has(schedule) || schedule.faults.length === 0;
      const retries = (run: RunResult): number => (isRequired ? retriesFor(schedule, run) : 0);
      let tried = await runner.run(request, 'beside-others', pool);
      for (let again = 0; !ends.aborted && !isFailure(tried.verdict) && again < retries(tried); again++) {
        tried = await runner.run(request, 'alone', pool);
      }
      // A canceled run does not count toward coverage.
      ends.throwIfAborted();
      runs++;
      options.onRun?.(tried, schedule);
      code.record(tried);
      timeNotSkipped ||= tried.declinedTimeSkip === true;
      if (tried.verdict.outcome === 'holds') {
        passing.add(tried);
        const reached = model && unreached.size > 0 ? reachedIn(model, [...unreached], tried.events) : [];
        for (const situation of reached) unreached.delete(situation);
      }
      batchSize = Math.max(batchSize, batchSizeOf(tried.events, testedIn(plan)));
      if (isFailure(tried.verdict)) {
        failedRuns.set(tried.verdict, tried);
      }
      // An interrupted search has no time for replays, so it reports only a failure that the history proves.
      if (isFailure(tried.verdict) && isProven(tried.verdict)) {
        const ms = performance.now() - began;
        firstFailure ??= {
          found: true,
          tries: runs,
          ms,
          schedule,
          shrunk: schedule,
          verdict: tried.verdict,
          replays: { of: 0, failed: 0 },
        };
      }
      if (retries(tried) === 0) untried.delete(schedule);
      else if (tried.verdict.outcome === 'holds' && untried.has(schedule)) missedWindows++;
      map.record(schedule, { ...tried, window });
      orders?.record(schedule, tried);
      return tried.verdict;
    },
  };
  const reportOf = (outcome: SearchOutcome<Schedule>): SearchReport => {
    const ms = Math.round(outcome.ms);
    const evidence = outcome.found ? failedRuns.get(outcome.verdict) : undefined;
    const common = {
      seed,
      ms,
      ...(!isSupplement(extent) && { ...map.result, ...orders?.result, ...code.result }),
      ...(timeNotSkipped && { timeNotSkipped }),
    };
    if (!outcome.found || !evidence) {
      const untriedSituations = [
        ...[...untried].flatMap(describeSchedule),
        ...[...unreached].map((one) => one.description),
      ];
      // Whatever kept a situation's runs from passing is already reported as untried or inconclusive.
      const missed = missedWindows + unreached.size;
      const unconfirmed = [...failedRuns.keys()].slice(0, maxUnconfirmed).map(({ sentence }) => sentence);
      const doubts = unconfirmed.length > 0 && {
        unconfirmed,
        ...(common.places && { places: withoutFailures(common.places) }),
      };
      return {
        found: false,
        tries: outcome.tries,
        ...common,
        ...doubts,
        ...(untriedSituations.length > 0 && { untriedSituations }),
        ...(missed > 0 && { missedWindows: missed }),
      };
    }
    const { tries, schedule, shrunk, replays } = outcome;
    // The sentences of a schedule never describe the normal workload, so what remains of it has its own field.
    const isNormal = !schedule.script && (shrunk.faults.length > 0 || schedule.faults.length === 0);
    const requests = isNormal && shrunk.script?.description;
    return {
      ...{ found: true, tries, ...common },
      schedule: describeRun(schedule, space, evidence),
      shrunk: requests ? shrunk.faults.map(describeFault) : describeRun(shrunk, space, evidence),
      ...(requests && { requests }),
      faults: shrunk.faults.map(toPublishedFault),
      minimized: shrunk,
      run: evidence,
      replays,
      passing,
    };
  };
  try {
    const outcome = await search(strategy);
    hasRunAllRounds = true;
    const last = count();
    if (last && last.done === last.total) progress(text('The search is complete.', '搜索已完成。'), 1, last);
    return reportOf(outcome);
  } catch (error) {
    const partial: SearchOutcome<Schedule> = firstFailure ?? {
      found: false,
      tries: runs,
      ms: performance.now() - began,
      unconfirmed: [],
    };
    if (signal.aborted) await options.onAborted?.(reportOf(partial));
    throw error;
  }
}

/**
 * Returns the number of retries allowed for a run that a complete search requires, or 0 if it ran as intended. Retries
 * do not run in parallel with other runs.
 */
function retriesFor({ scenario, faults }: Schedule, { events, verdict }: RunResult): number {
  if (isInconclusive(verdict)) return 2;
  if (!scenario) return outcomeOf(faults, { events, verdict }).outcome === 'unreached' ? 2 : 0;
  // Retry several times after a load spike, because spikes are temporary. Retry only once after a missed timing window,
  // because a server that restarts too slowly will be just as slow next time.
  if (wasHindered(events)) return 3;
  return scenario.missed?.(events) ? 1 : 0;
}

/**
 * Returns whether a call between processes failed before any fault was injected. Such a failure prevents the scenario
 * from running as intended.
 */
function wasHindered(events: readonly HistoryEvent[]): boolean {
  const first = events.find((event) => event.type === 'fault' || (event.type === 'info' && isCall(event.operation)));
  return first?.type === 'info';
}

function describeRun(schedule: Schedule, { race }: SearchSpace, { events }: RunResult): Text[] {
  if (!race || !schedule.order) return describeSchedule(schedule);
  const steps = stepsOf(events, extendedFor(race, schedule.order));
  // If the code sent no commands, the failure does not depend on the interleaving, so there is nothing to describe.
  return steps.length > 0 ? [describeInterleaving(race, steps)] : [];
}
