/** Searches a plan for a schedule that breaks the code under test, and reports what was covered. */

import type { HistoryEvent, Verdict } from '../../protocol/history.ts';
import { toPublishedFault } from '../../protocol/published-faults.ts';
import type { SearchExtent, SearchResult } from '../../protocol/search.ts';
import type { Text } from '../../protocol/text.ts';
import { KeptClients } from '../kept-clients.ts';
import type { Evidence, PlanRunner } from '../run/plan-runner.ts';
import type { RunRequest } from '../run.ts';
import { isSelfContainedFile } from '../self-contained.ts';
import { endStrays } from '../strays.ts';
import { OrderMap } from './order-map.ts';
import { stepsOf } from './ordering.ts';
import { isCall } from './place.ts';
import { PlaceMap } from './place-map.ts';
import type { Schedule } from './schedule.ts';
import { type Found, type SearchOptions, type SearchOutcome, search } from './search.ts';
import { type SearchPlan, type SearchSpace, scheduledPlan } from './search-plan.ts';
import { trialsOf } from './trial.ts';
import { isBroken, type Room } from './tries.ts';
import { inWords, orderInWords } from './words.ts';

export interface BreakOptions extends Pick<RunRequest, 'label' | 'signal'> {
  readonly plan: SearchPlan;
  /** The same seed yields the same schedules in the same order. */
  readonly seed: number;
  readonly seconds: number;
  /** The maximum number of schedules. */
  readonly most?: number | undefined;
  readonly extent?: SearchExtent | undefined;
  /** Collects the fault cases that ran at each injection point. */
  readonly map?: PlaceMap;
  progress?(message: Text, fraction: number): void;
  onRun?(run: Evidence): void;
  /** Receives the results so far, before an aborted search rejects. A failure in them may not be minimized. */
  onAborted?(partial: SearchReport): Promise<void> | void;
}

export interface SearchFailure extends Omit<Extract<SearchResult, { found: true }>, 'playbacks' | 'verdict' | 'file'> {
  /** The minimized schedule, and a run in which it broke the code. */
  readonly minimized: Schedule;
  readonly run: Evidence;
}

export type SearchReport = SearchFailure | Extract<SearchResult, { found: false }>;

type Runner = Pick<PlanRunner, 'run'> & { readonly scheduler: Room };

/** An empty map of the fault cases that apply to the plan's code. */
export function faultMapFor({ space: { trials }, processes }: SearchPlan): PlaceMap {
  return new PlaceMap(trials && processes.reduce((cases, { file }) => trialsOf(cases, file), trials));
}

/** @throws HumanError if the code cannot run at all or a server is down; the signal's reason when aborted */
export async function breakCode(runner: Runner, options: BreakOptions): Promise<SearchReport> {
  const underTest = options.plan.processes.filter(({ fixture }) => !fixture);
  const reloadable = await Promise.all(underTest.map(({ file }) => isSelfContainedFile(file)));
  if (reloadable.includes(false)) return explore(runner, options);
  const pool = new KeptClients();
  try {
    return await explore(runner, options, pool);
  } finally {
    await pool.close();
    await endStrays(pool.mark).catch(() => {});
  }
}

async function explore(runner: Runner, options: BreakOptions, pool?: KeptClients): Promise<SearchReport> {
  const { plan, label, seed, seconds, most, extent, signal, progress = () => {}, map = faultMapFor(plan) } = options;
  const { space } = plan;
  /** The runs that broke the code, by their verdicts. */
  const broke = new Map<Verdict, Evidence>();
  const orders = space.race && new OrderMap(space.race);
  const situations = (space.situations ?? []).map((situation) => ({ seed, faults: [], situation }));
  const untried = new Set(space.situations);
  const began = performance.now();
  let runs = 0;
  let firstFailure: Found | undefined;
  const strategy: SearchOptions = {
    faults: space.faults,
    rounds: [() => [...situations, ...map.schedules(seed)], ...map.followUps(seed)],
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
      for (let again = 0; !ends.aborted && !isBroken(tried.verdict) && again < replaysFor(schedule, tried); again++) {
        tried = await runner.run(request, 'alone', pool);
      }
      // A run that was ended has tried nothing.
      ends.throwIfAborted();
      runs++;
      options.onRun?.(tried);
      if (isBroken(tried.verdict)) {
        broke.set(tried.verdict, tried);
        const ms = performance.now() - began;
        firstFailure ??= { found: true, tries: runs, ms, schedule, shrunk: schedule, verdict: tried.verdict };
      }
      const cameAbout = tried.verdict.outcome !== 'aborted' && replaysFor(schedule, tried) === 0;
      if (schedule.situation && cameAbout) untried.delete(schedule.situation);
      map.hear(schedule, tried);
      orders?.hear(schedule, tried);
      return tried.verdict;
    },
  };
  const reportOf = (outcome: SearchOutcome): SearchReport => {
    const ms = Math.round(outcome.ms);
    const evidence = outcome.found ? broke.get(outcome.verdict) : undefined;
    const common = { seed, ms, ...map.told, ...orders?.told };
    if (!outcome.found || !evidence) {
      const left = untried.size > 0 ? { untriedSituations: [...untried].map(({ words }) => words) } : {};
      return { found: false, tries: outcome.tries, ...common, ...left };
    }
    const { tries, schedule, shrunk } = outcome;
    return {
      ...{ found: true, tries, ...common },
      schedule: wordsOf(schedule, space, evidence),
      shrunk: wordsOf(shrunk, space, evidence),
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

/** So often a situation is played again, alone, whose run was like this one; 0: it came to its moment. */
function replaysFor({ situation }: Schedule, { events }: Evidence): number {
  if (!situation) return 0;
  // A busy moment passes; a server that restarts too slowly for a situation does so each time.
  if (wasHindered(events)) return 3;
  return situation.missed?.(events) ? 1 : 0;
}

/** Whether a process gave up a call to another before anything was struck: the play has gone another way than it was meant to. */
function wasHindered(events: readonly HistoryEvent[]): boolean {
  const first = events.find((event) => event.type === 'fault' || (event.type === 'info' && isCall(event.operation)));
  return first?.type === 'info';
}

function wordsOf({ faults, order, situation }: Schedule, { race }: SearchSpace, { events }: Evidence): Text[] {
  if (situation) return [situation.words];
  if (!race || !order) return faults.map(inWords);
  const steps = stepsOf(events, race);
  // Code that sends no command breaks in any order.
  return steps.length > 0 ? [orderInWords(race, steps)] : [];
}
