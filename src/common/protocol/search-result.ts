/** The result of a fault search. */
import * as v from 'valibot';
import { coverageReport } from './code-coverage.ts';
import { verdict } from './history.ts';
import { countOutcomes, isFullyTested, pointResult } from './injection-results.ts';
import { bilingual } from './text-schema.ts';

const count = v.pipe(v.number(), v.integer(), v.minValue(0));

/** The maximum and default time budgets for a search, in seconds. */
export const searchSeconds = { max: 3600, usual: 60 } as const;

/**
 * Search modes. By default, a search runs until its time budget is used up.
 * - 'whole' finishes every systematic phase, even if that exceeds the budget.
 * - 'systematic' finishes every systematic phase, and then ends even if there is time left.
 * - 'brief' stops at the first failure, and skips shrinking and random schedules.
 * - 'random' skips the systematic phases, except for the fault-free run.
 * - 'replay' runs only the last failure that the session found in the same file, or a review's known failure.
 */
export const searchExtents = ['whole', 'systematic', 'brief', 'random', 'replay'] as const;
export type SearchExtent = (typeof searchExtents)[number];

/** The search that settles a code review. Its seed is fixed, so that learners get the search that was verified. */
export const reviewSearch = { extent: 'systematic', seconds: searchSeconds.usual, seed: 1 } as const;

/** Returns whether a search only supplements a systematic one. It reports no coverage, so it can fail but not pass. */
export function isSupplement(extent: SearchExtent | undefined): boolean {
  return extent === 'random' || extent === 'replay';
}

const common = {
  /**
   * The results at each injection point. Absent if the lab has no fault cases or an earlier failure ended the search.
   */
  places: v.optional(v.array(pointResult)),
  /**
   * Interleaving statistics for two concurrent clients. Absent if the lab does not define a race. `commands` is the
   * number of initial commands that are interleaved for each client. The search skips any interleaving that is
   * equivalent to one it has already run. Skipped interleavings are not included in `played` or `untried`.
   */
  orders: v.optional(v.object({ commands: count, all: count, played: count, untried: count })),
  /** The code that the runs executed. Only TypeScript and JavaScript are measured, and built-in clients are not. */
  coverage: v.optional(coverageReport),
  /** Set if time skips were impossible, so that only a few seconds passed between requests. */
  timeNotSkipped: v.optional(v.boolean()),
  /** The seed that reproduces the same schedules in the same order. */
  seed: count,
  /** The number of fault schedules that ran until the code failed or the search ended. */
  tries: count,
  /** The search duration in milliseconds, excluding shrinking and replays. */
  ms: v.number(),
};

export const searchResult = v.variant('found', [
  v.object({
    found: v.literal(false),
    ...common,
    /** Descriptions of the workloads, partitions, scenarios and situations that did not occur as intended. Absent if there are none. */
    untriedSituations: v.optional(v.array(bilingual)),
    /** How many of `untriedSituations` ran and passed, but missed the moment that they test. */
    missedWindows: v.optional(count),
    /** The failures that a slow machine can cause and that replays did not confirm. Absent if there are none. */
    unconfirmed: v.optional(v.array(bilingual)),
  }),
  v.object({
    found: v.literal(true),
    ...common,
    /**
     * `schedule` describes the faults in the failing run, and `shrunk` describes the faults that remain after
     * shrinking. An empty list means that the code fails without any faults.
     */
    schedule: v.array(bilingual),
    shrunk: v.array(bilingual),
    /** The requests of the normal workload that remain after shrinking. Absent if none could be removed. */
    requests: v.optional(bilingual),
    /** The shrunk schedule in machine-readable form. See `src/engine/search/fault-schedule.ts` for the fields. */
    faults: v.array(v.looseObject({ kind: v.string(), target: v.string() })),
    /** The total number of replays and the number that failed. Replays stop as soon as the failure is reproduced. */
    playbacks: v.object({ of: count, failed: count }),
    verdict,
    /** The absolute path of the history that the verdict refers to. */
    file: v.string(),
  }),
]);
export type SearchResult = v.InferOutput<typeof searchResult>;

/**
 * Returns whether the search is complete. A complete search has either found a failure or tested every injection point,
 * workload, partition and interleaving without an unconfirmed failure.
 */
export function isComplete(result: SearchResult): boolean {
  if (result.found) return true;
  const { places, orders, untriedSituations, unconfirmed } = result;
  if (unconfirmed?.length) return false;
  return places !== undefined && isFullyTested(places) && !orders?.untried && !untriedSituations?.length;
}

/** Returns whether a search that found no failure was left incomplete by a failure or a run without a conclusion. */
export function hasInconclusiveRuns(result: SearchResult): boolean {
  return !result.found && (result.unconfirmed !== undefined || countOutcomes(result.places ?? []).unknown > 0);
}

/** Returns whether a search solves an exercise. A missed timing window is not the code's fault. */
export function solvesExercise(result: SearchResult): boolean {
  if (result.found || (result.untriedSituations?.length ?? 0) > (result.missedWindows ?? 0)) return false;
  return isComplete({ ...result, untriedSituations: [] });
}
