/** Searches for a fault schedule that makes the code fail, then shrinks that schedule. */

import type { Verdict } from '../../common/protocol/history.ts';
import type { SearchExtent } from '../../common/protocol/search-result.ts';
import { type Text, text } from '../../common/text/text.ts';
import { isConfirmed, isProven } from '../../common/verdicts/failure-kinds.ts';
import { isFailure } from '../../common/verdicts/scene-evidence.ts';
import { describeFailure, type FailedRun, type RunnerOptions, runSchedule, ScheduleRunner } from './schedule-runner.ts';
import { shrink } from './shrink.ts';

/** The loop works on any kind of schedule. It shrinks one by removing faults. */
interface HasFaults {
  readonly faults: readonly unknown[];
}

/** The requests of a schedule. */
export interface Parts<S> {
  readonly count: number;
  /** Returns the schedule with only the requests at these indexes, or undefined if it could not run. */
  keeping(indexes: readonly number[]): S | undefined;
  /** The same requests without any fault, unless they are known to pass. The failure may need only those. */
  readonly faultFree?: S | undefined;
  /** Decides whether a schedule that has just failed shows the same failure, if the verdict's name cannot. */
  isSame?(schedule: S): Promise<boolean>;
}

export interface SearchStrategy<S> extends RunnerOptions<S> {
  readonly faultFree: S;
  /**
   * Functions that each generate one round of systematic schedules. Time permitting, all rounds run. They take priority
   * over the extras. The first round is generated after the fault-free run. Each later round is generated when
   * the previous round finishes.
   */
  readonly rounds?: readonly (() => readonly S[])[];
  /** Lazily yields a schedule for each interleaving. These schedules run after the systematic rounds. */
  orders?(): Iterable<S>;
  /** Yields the schedules that use the remaining time after the systematic phases. */
  extras(): Iterable<S>;
  /** Ranks the failures of a round. The lowest rank is reported first. */
  complexity(schedule: S): number;
  /** Selects the schedules of a round that still run after a failure, before it is reported. Default: all. */
  isRelated?(failed: S, other: S): boolean;
  /** Selects the schedules of a round that earlier runs have made unnecessary. */
  isSkipped?(schedule: S): boolean;
  /** Selects the schedules that are known to need all of their faults. */
  isMinimal?(schedule: S): boolean;
  /** Lets a confirmed failure shrink to the requests that it needs. */
  requestsOf?(schedule: S): Parts<S> | undefined;
  readonly extent?: SearchExtent | undefined;
}

export interface Found<S> extends FailedRun<S> {
  readonly found: true;
  /** The shrunk schedule. `verdict` comes from its last failed run. */
  readonly shrunk: S;
  /** The number of times that the shrunk schedule was run again, and how many of those runs failed. */
  readonly replays: { readonly of: number; readonly failed: number };
}

export interface NotFound<S> {
  readonly found: false;
  readonly tries: number;
  readonly ms: number;
  /** The failures that neither their history nor replays confirmed. Any such failure makes the search inconclusive. */
  readonly unconfirmed: readonly FailedRun<S>[];
}

export type SearchOutcome<S> = Found<S> | NotFound<S>;

/** Maximum attempts to reproduce a failure. Timing varies between runs, so a failure may not recur immediately. */
export const reproduceAttempts = 5;
/**
 * A failure is reproducible if it recurs in two out of three reruns, or in all three on a busy machine. Otherwise, it is
 * considered flaky and the search continues.
 */
const confirmations = { of: 3, enough: 2 };
/** The number of further replays for a failure that is still unconfirmed when the search ends. */
const lastReplays = 8;
/**
 * The minimum time budget for shrinking, in milliseconds. If half of the search budget is longer, that duration is used
 * instead.
 */
const minShrinkBudget = 20_000;

const shrinkDeadline = ({ budget }: { readonly budget: number }): number =>
  performance.now() + Math.max(budget / 2, minShrinkBudget);

/**
 * Runs schedules in parallel until the code fails or the time budget is used up. The fault-free schedule runs first,
 * followed by {@link SearchStrategy.rounds} and then the extras. A flaky failure is hard to learn from, so it is
 * returned only if the search finds no reproducible failure in time. A failure that a slow machine can cause is
 * returned only if replays confirm it.
 * @throws HumanError such as 'does-not-compile', 'does-not-fit' or 'service-down' if the search cannot run.
 * @throws The signal's reason if aborted.
 */
export async function searchLoop<S extends HasFaults>(options: SearchStrategy<S>): Promise<SearchOutcome<S>> {
  const over = new AbortController();
  const own = { ...options, signal: AbortSignal.any([options.signal, over.signal]) };
  const tries = new ScheduleRunner(own);
  try {
    let rare: Found<S> | undefined;
    const unconfirmed: Found<S>[] = [];
    for await (const broke of findFailures(tries, own)) {
      const unshrunk: Found<S> = { ...broke, found: true, shrunk: broke.schedule, replays: { of: 0, failed: 0 } };
      const isBrief = own.extent === 'brief';
      if (isBrief && isProven(broke.verdict)) return unshrunk;
      const { shrunk, verdict } =
        isBrief || own.isMinimal?.(broke.schedule) ? unshrunk : await shrunkOf(own, broke.schedule, broke.verdict);
      own.progress(confirming(verdict), 1);
      const { runs, verdicts } = await reproduce(own, shrunk, confirmations, isQuiet);
      const found: Found<S> = { ...unshrunk, shrunk, verdict, replays: { of: runs, failed: verdicts.length } };
      const counts = isProven(verdict) || isConfirmed(verdicts, runs);
      if (counts && isBrief) return found;
      if (counts && verdicts.length >= confirmations.enough) return await withFewestRequests(own, found);
      if (counts) rare ??= found;
      // Shrinking may have replaced a proven failure with one that a slow machine caused.
      else if (isProven(broke.verdict)) rare ??= unshrunk;
      else unconfirmed.push(found);
    }
    const { count, ms } = tries;
    const [first] = unconfirmed;
    return rare ?? (first && (await replayAlone(own, first))) ?? { found: false, tries: count, ms, unconfirmed };
  } finally {
    over.abort();
    await tries.settled();
  }
}

const isQuiet = ({ busy }: Verdict): boolean => !busy;

/** Returns the failure if it recurs on a quiet machine. The replays run one at a time, so that they add little load. */
async function replayAlone<S>(options: SearchStrategy<S>, found: Found<S>): Promise<Found<S> | undefined> {
  options.progress(confirming(found.verdict), 1);
  const alone = { ...options, room: { width: 1, widened: () => options.room.widened() } };
  const { runs, verdicts } = await reproduce(alone, found.shrunk, { of: lastReplays, enough: 1 }, isQuiet);
  const replays = { of: found.replays.of + runs, failed: found.replays.failed + verdicts.length };
  return isConfirmed(verdicts, runs) ? { ...found, replays } : undefined;
}

async function* findFailures<S>(
  tries: ScheduleRunner<S>,
  options: SearchStrategy<S>,
): AsyncGenerator<FailedRun<S>, void> {
  const { faultFree, maxRuns, rounds = [], orders, extras, extent, complexity, isRelated = () => true } = options;
  const skipsExtras = extent === 'systematic' || extent === 'replay';
  const overtime = skipsExtras || extent === 'whole';
  const interleavings = (function* (): Generator<S, void> {
    yield* orders?.() ?? [];
  })();
  const broke: FailedRun<S>[] = [];
  for (const plan of [() => [faultFree], ...rounds]) {
    const planned = plan();
    const queue = new Set(planned);
    /** After a failure, only the related schedules run. The others wait in case the failure is not reproducible. */
    const upcoming = (): S | undefined => {
      const failed = broke[0]?.schedule;
      for (const one of queue)
        if ((!failed || one === faultFree || isRelated(failed, one)) && !options.isSkipped?.(one)) return one;
      return undefined;
    };
    /** Yields the round's schedules, then interleavings to use any spare capacity. */
    function* filled(): Generator<S, void> {
      for (let one = upcoming(); one; one = upcoming()) if (queue.delete(one)) yield one;
      // If the number of runs is limited, the systematic rounds take priority.
      while (broke.length === 0 && maxRuns === undefined) {
        const { done, value } = interleavings.next();
        if (done) return;
        yield value;
      }
    }
    const isDone = (): boolean => !upcoming() && !planned.some((one) => tries.isRunning(one));
    for (let resume = true; resume; ) {
      for await (const one of tries.failures(filled(), isDone, overtime)) {
        if (extent === 'brief' || one.schedule === faultFree) yield one;
        else broke.push(one);
      }
      resume = broke.length > 0 && !planned.includes(faultFree);
      if (resume) yield* broke.splice(0).sort((a, b) => complexity(a.schedule) - complexity(b.schedule));
    }
  }
  yield* broke;
  yield* tries.failures(interleavings, undefined, overtime);
  if (!skipsExtras && extent !== 'brief') yield* tries.failures(extras());
}

async function shrunkOf<S extends HasFaults>(
  options: SearchStrategy<S>,
  schedule: S,
  first: Verdict,
): Promise<Pick<Found<S>, 'shrunk' | 'verdict'>> {
  const { progress } = options;
  const until = shrinkDeadline(options);
  let verdict = first;
  const parts = await shrink(
    schedule.faults,
    async (faults) => {
      progress(shrinking(first, schedule.faults.length, faults.length), 1);
      const [again] = (await reproduce(options, { ...schedule, faults }, { of: reproduceAttempts, enough: 1 }))
        .verdicts;
      verdict = again ?? verdict;
      return again !== undefined;
    },
    () => performance.now() >= until,
  );
  return { shrunk: { ...schedule, faults: parts }, verdict };
}

/** Accepts a smaller workload only if it fails twice in the same way, so that it is no less reproducible. */
async function withFewestRequests<S>(options: SearchStrategy<S>, found: Found<S>): Promise<Found<S>> {
  const until = shrinkDeadline(options);
  const isSame = (one: Verdict): boolean =>
    isFailure(one) && one.name === found.verdict.name && one.reason === found.verdict.reason;
  let fewest = found;
  const stillFails = async (shrunk: S | undefined, parts?: Parts<S>): Promise<boolean> => {
    options.progress(removingRequests(found.verdict), 1);
    if (!shrunk || !isSame(await runSchedule(options, shrunk))) return false;
    const verdict = await runSchedule(options, shrunk);
    if (!isSame(verdict) || (await parts?.isSame?.(shrunk)) === false) return false;
    fewest = { ...found, shrunk, verdict, replays: { of: 2, failed: 2 } };
    return true;
  };
  await stillFails(options.requestsOf?.(found.shrunk)?.faultFree);
  const requests = options.requestsOf?.(fewest.shrunk);
  await shrink(
    Array.from({ length: requests?.count ?? 0 }, (_, i) => i),
    (indexes) => stillFails(requests?.keeping(indexes), requests),
    () => performance.now() >= until,
  );
  return fewest;
}

/**
 * Reruns a schedule in parallel and returns the failing verdicts. The `of` option limits the number of runs. The
 * `enough` option is the number of failures needed to stop early.
 * @param counts Selects the failures that count toward `enough`.
 */
async function reproduce<S>(
  options: SearchStrategy<S>,
  schedule: S,
  { of, enough }: { readonly of: number; readonly enough: number },
  counts: (failure: Verdict) => boolean = () => true,
): Promise<{ readonly runs: number; readonly verdicts: readonly Verdict[] }> {
  let runs = 0;
  const verdicts: Verdict[] = [];
  const over = new AbortController();
  const own = { ...options, signal: AbortSignal.any([options.signal, over.signal]) };
  const isEnough = (): boolean => verdicts.filter(counts).length >= enough;
  let left = of;
  const lane = async (): Promise<void> => {
    while (left-- > 0 && !isEnough()) {
      const verdict = await runSchedule(own, schedule);
      runs += 1;
      if (isFailure(verdict)) verdicts.push(verdict);
      if (isEnough()) over.abort();
    }
  };
  const lanes = Array.from({ length: Math.min(of, options.room.width) }, lane);
  const failed = (await Promise.allSettled(lanes)).find((end) => end.status === 'rejected');
  if (failed && !isEnough()) throw failed.reason;
  return { runs, verdicts };
}

function confirming(verdict: Verdict): Text {
  const { en, 'zh-cn': zh } = describeFailure(verdict);
  return text(`${en} Checking whether it is reproducible.`, `${zh}正在确认能否重现。`);
}

function removingRequests(verdict: Verdict): Text {
  const { en, 'zh-cn': zh } = describeFailure(verdict);
  return text(`${en} Trying to reproduce it with fewer requests.`, `${zh}正在尝试用更少的请求重现。`);
}

function shrinking(verdict: Verdict, from: number, to: number): Text {
  const { en, 'zh-cn': zh } = describeFailure(verdict);
  return text(
    `${en} Trying to reproduce it with ${to} of the ${from} faults.`,
    `${zh}正在尝试只用 ${from} 个故障中的 ${to} 个。`,
  );
}
