/** Searches for what breaks a client's code, and plays it back. */

import { HumanError } from '../../protocol/errors.ts';
import type { HistoryEvent, RunHeader, Verdict } from '../../protocol/history.ts';
import type { SearchExtent, SearchResult } from '../../protocol/search.ts';
import { type Text, text } from '../../protocol/text.ts';
import type { Scene } from '../lab.ts';
import type { Company } from '../side-by-side.ts';
import { OrderMap } from './order-map.ts';
import { stepsOf } from './ordering.ts';
import { isCall } from './place.ts';
import type { PlaceMap } from './place-map.ts';
import type { Schedule } from './schedule.ts';
import { frugalScene, scheduledScene } from './scheduled-scene.ts';
import { type Found, type SearchOptions, type SearchOutcome, search } from './search.ts';
import { isBroken, type Room } from './tries.ts';
import { inWords, orderInWords } from './words.ts';
import type { Workload } from './workload.ts';

/** A run that nobody has watched. */
export interface Evidence {
  readonly verdict: Verdict;
  readonly header: RunHeader;
  readonly events: readonly HistoryEvent[];
}

export interface BreakOptions {
  readonly workload: Workload;
  /** The same seed: the same schedules in the same order. */
  readonly seed: number;
  /** How long to search, s. */
  readonly seconds: number;
  /** So many schedules are enough. */
  readonly most?: number | undefined;
  readonly extent?: SearchExtent | undefined;
  readonly signal: AbortSignal;
  /** Filled with what was tried at each place. */
  readonly map: PlaceMap;
  progress(words: Text, fraction: number): void;
  /** Receives the results so far, before an aborted search rejects. A failure in them may not be minimized. */
  onAborted?(partial: SearchResult): void;
  readonly room: Room;
  /** Runs a scene for its verdict, beside others or alone: no history is kept, and nothing is shown. The signal ends the run. */
  tryOut(scene: Scene, signal: AbortSignal, company: Company): Promise<Evidence>;
  /** The scene is what the search has found; `faults` in words. */
  found(scene: Scene, faults: readonly Text[]): void;
  /** Runs the scene in sight and with a history, which is kept only if `keeps` says so. Resolves with the history's path. */
  play(
    scene: Scene,
    keeps: (verdict: Verdict) => boolean,
  ): Promise<{ readonly verdict: Verdict; readonly file: string }>;
  /** Shows and keeps a run that nobody has watched. Resolves with the history's path. */
  keep(evidence: Evidence): Promise<string>;
}

/** Real runs have their own timing: what was found is played back so often, until it is seen to break the code. */
const playbacks = 8;

/**
 * Searches, shrinks what was found, and plays it back.
 * @throws HumanError when the code cannot be run at all, or the service is down; the signal's reason when aborted
 */
export async function breakCode(options: BreakOptions): Promise<SearchResult> {
  const { workload, seed, seconds, most, extent, signal, progress, map } = options;
  /** The runs that broke the code, by their verdicts. */
  const broke = new Map<Verdict, Evidence>();
  const orders = workload.race && new OrderMap(workload.race);
  const situations = (workload.situations ?? []).map((situation) => ({ seed, faults: [], situation }));
  const untried = new Set(workload.situations);
  const began = performance.now();
  let runs = 0;
  let firstFailure: Found | undefined;
  const plan: SearchOptions = {
    faults: workload.faults,
    rounds: [() => [...situations, ...map.schedules(seed)], ...map.followUps(seed)],
    orders: () => orders?.schedules(seed) ?? [],
    pairs: () => map.pairs(seed),
    seed,
    budget: seconds * 1000,
    most,
    extent,
    signal,
    progress,
    room: options.room,
    async tryOut(schedule, ends) {
      const tried = await triedOut(options, schedule, ends);
      // A run that was ended has tried nothing.
      ends.throwIfAborted();
      runs++;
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
  const resultOf = async (outcome: SearchOutcome, maxPlaybacks: number): Promise<SearchResult> => {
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
      schedule: wordsOf(schedule, workload, evidence),
      shrunk: wordsOf(shrunk, workload, evidence),
      faults: shrunk.faults.map((fault) => ({ ...fault })),
      ...(await playBack(options, shrunk, evidence, maxPlaybacks)),
    };
  };
  let outcome: SearchOutcome | undefined;
  try {
    outcome = await search(plan);
    return await resultOf(outcome, extent === 'brief' ? 0 : playbacks);
  } catch (error) {
    if (signal.aborted && options.onAborted) {
      outcome ??= firstFailure ?? { found: false, tries: runs, ms: performance.now() - began };
      options.onAborted(await resultOf(outcome, 0));
    }
    throw error;
  }
}

async function triedOut({ workload, tryOut }: BreakOptions, schedule: Schedule, ends: AbortSignal): Promise<Evidence> {
  const scene = frugalScene(workload, schedule);
  let tried = await tryOut(scene, ends, 'beside-others');
  for (let again = 0; !ends.aborted && !isBroken(tried.verdict) && again < replaysFor(schedule, tried); again++) {
    tried = await tryOut(scene, ends, 'alone');
  }
  return tried;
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

function wordsOf({ faults, order, situation }: Schedule, { race }: Workload, { events }: Evidence): Text[] {
  if (situation) return [situation.words];
  if (!race || !order) return faults.map(inWords);
  const steps = stepsOf(events, race);
  // Code that sends no command breaks in any order.
  return steps.length > 0 ? [orderInWords(race, steps)] : [];
}

async function playBack(
  options: BreakOptions,
  shrunk: Schedule,
  evidence: Evidence,
  most: number,
): Promise<Pick<Extract<SearchResult, { found: true }>, 'playbacks' | 'verdict' | 'file'>> {
  const { workload, signal, progress } = options;
  const scene = scheduledScene(workload, shrunk);
  options.found(scene, wordsOf(shrunk, workload, evidence));
  for (let of = 1; of <= most; of++) {
    progress(text(`Playback ${of}.`, `第 ${of} 次重放。`), 1);
    const { verdict, file } = await options.play(scene, isBroken);
    signal.throwIfAborted();
    if (verdict.reason === 'cancelled') throw new HumanError('cancelled', verdict.sentence);
    if (isBroken(verdict)) return { playbacks: { of, failed: 1 }, verdict, file };
  }
  // Nobody saw it, but it happened: its own history is the proof.
  const file = await options.keep(evidence);
  return { playbacks: { of: most, failed: 0 }, verdict: evidence.verdict, file };
}
