/** Searches a plan for a schedule that breaks the code under test, and reports what was covered. */

import type { HistoryEvent, Verdict } from '../../protocol/history.ts';
import { toPublishedFault } from '../../protocol/published-faults.ts';
import type { SearchExtent, SearchResult } from '../../protocol/search-result.ts';
import type { Text } from '../../protocol/text.ts';
import { killOrphanProcesses } from '../processes/orphan-processes.ts';
import { ProcessPool } from '../processes/process-pool.ts';
import { isReloadableFile } from '../processes/reloadable-code.ts';
import type { PlanRunner, RunResult } from '../run/plan-runner.ts';
import type { RunRequest } from '../run/run.ts';
import { describeFault, describeInterleaving } from './descriptions.ts';
import { casesForFile } from './fault-case-plan.ts';
import type { Schedule } from './fault-schedule.ts';
import { InjectionCoverage } from './injection-coverage.ts';
import { isCall } from './injection-points.ts';
import { InterleavingCoverage } from './interleaving-coverage.ts';
import { stepsOf } from './run-interleaving.ts';
import { type Capacity, isFailure } from './schedule-runner.ts';
import { type Found, type SearchOptions, type SearchOutcome, search } from './search-loop.ts';
import { type SearchPlan, type SearchSpace, scheduledPlan } from './search-plan.ts';

export interface RunSearchOptions extends Pick<RunRequest, 'label' | 'signal'> {
  readonly plan: SearchPlan;
  /** The same seed yields the same schedules in the same order. */
  readonly seed: number;
  readonly seconds: number;
  /** The maximum number of schedules. */
  readonly most?: number | undefined;
  readonly extent?: SearchExtent | undefined;
  /** Collects the fault cases that ran at each injection point. */
  readonly map?: InjectionCoverage;
  progress?(message: Text, fraction: number): void;
  onRun?(run: RunResult): void;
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
}

export type SearchReport = SearchFailure | Extract<SearchResult, { found: false }>;

type Runner = Pick<PlanRunner, 'run'> & { readonly scheduler: Capacity };

/** Creates an empty coverage map for the fault cases that apply to the plan's code. */
export function coverageFor({ space: { faultCases }, processes }: SearchPlan): InjectionCoverage {
  return new InjectionCoverage(
    faultCases && processes.reduce((cases, { file }) => casesForFile(cases, file), faultCases),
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
  const { plan, label, seed, seconds, most, extent, signal, progress = () => {}, map = coverageFor(plan) } = options;
  const { space } = plan;
  /** Maps each failing verdict to the run that produced it. */
  const failedRuns = new Map<Verdict, RunResult>();
  const orders = space.race && new InterleavingCoverage(space.race);
  const scenarios = (space.scenarios ?? []).map((scenario) => ({ seed, faults: [], scenario }));
  const untried = new Set(space.scenarios);
  const began = performance.now();
  let runs = 0;
  let firstFailure: Found | undefined;
  const strategy: SearchOptions = {
    faults: space.faults,
    rounds: [() => [...scenarios, ...map.schedules(seed)], ...map.followUps(seed)],
    orders: () => orders?.schedules(seed) ?? [],
    pairs: () => map.pairs(seed),
    seed,
    budget: seconds * 1000,
    most,
    extent,
    signal,
    progress,
    room: runner.scheduler,
    async tryOut(schedule, ends) {
      const request = { plan: scheduledPlan(plan, schedule), label, signal: ends };
      let tried = await runner.run(request, 'beside-others', pool);
      for (let again = 0; !ends.aborted && !isFailure(tried.verdict) && again < replaysFor(schedule, tried); again++) {
        tried = await runner.run(request, 'alone', pool);
      }
      // A canceled run does not count toward coverage.
      ends.throwIfAborted();
      runs++;
      options.onRun?.(tried);
      if (isFailure(tried.verdict)) {
        failedRuns.set(tried.verdict, tried);
        const ms = performance.now() - began;
        firstFailure ??= { found: true, tries: runs, ms, schedule, shrunk: schedule, verdict: tried.verdict };
      }
      const ranAsIntended = tried.verdict.outcome !== 'aborted' && replaysFor(schedule, tried) === 0;
      if (schedule.scenario && ranAsIntended) untried.delete(schedule.scenario);
      map.record(schedule, tried);
      orders?.record(schedule, tried);
      return tried.verdict;
    },
  };
  const reportOf = (outcome: SearchOutcome): SearchReport => {
    const ms = Math.round(outcome.ms);
    const evidence = outcome.found ? failedRuns.get(outcome.verdict) : undefined;
    const common = { seed, ms, ...map.result, ...orders?.result };
    if (!outcome.found || !evidence) {
      const left = untried.size > 0 ? { untriedSituations: [...untried].map(({ description }) => description) } : {};
      return { found: false, tries: outcome.tries, ...common, ...left };
    }
    const { tries, schedule, shrunk } = outcome;
    return {
      ...{ found: true, tries, ...common },
      schedule: describeSchedule(schedule, space, evidence),
      shrunk: describeSchedule(shrunk, space, evidence),
      faults: shrunk.faults.map(toPublishedFault),
      minimized: shrunk,
      run: evidence,
    };
  };
  try {
    return reportOf(await search(strategy));
  } catch (error) {
    const partial: SearchOutcome = firstFailure ?? { found: false, tries: runs, ms: performance.now() - began };
    if (signal.aborted) await options.onAborted?.(reportOf(partial));
    throw error;
  }
}

/**
 * Returns the number of retries allowed for a scenario, or 0 if the scenario ran as intended. Retries do not run in
 * parallel with other runs.
 */
function replaysFor({ scenario }: Schedule, { events }: RunResult): number {
  if (!scenario) return 0;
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

function describeSchedule({ faults, order, scenario }: Schedule, { race }: SearchSpace, { events }: RunResult): Text[] {
  if (scenario) return [scenario.description];
  if (!race || !order) return faults.map(describeFault);
  const steps = stepsOf(events, race);
  // If the code sent no commands, the failure does not depend on the interleaving, so there is nothing to describe.
  return steps.length > 0 ? [describeInterleaving(race, steps)] : [];
}
