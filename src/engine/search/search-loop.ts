/** Searches for a fault schedule that makes the code fail, then shrinks that schedule. */
import type { Verdict } from '../../protocol/history.ts';
import { isFailure } from '../../protocol/scene-evidence.ts';
import type { SearchExtent } from '../../protocol/search-result.ts';
import { type Text, text } from '../../protocol/text.ts';
import { type FailedRun, type RunnerOptions, runSchedule, ScheduleRunner } from './schedule-runner.ts';
import { shrink } from './shrink.ts';

/** The loop works on any kind of schedule. It shrinks one by removing faults. */
interface HasFaults {
  readonly faults: readonly unknown[];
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
  readonly extent?: SearchExtent | undefined;
}

export interface Found<S> extends FailedRun<S> {
  readonly found: true;
  /** The shrunk schedule. `verdict` comes from its last failed run. */
  readonly shrunk: S;
  /** The number of times that the shrunk schedule was run again, and how many of those runs failed. */
  readonly replays: { readonly of: number; readonly failed: number };
}

export type SearchOutcome<S> = Found<S> | { readonly found: false; readonly tries: number; readonly ms: number };

/** Maximum attempts to reproduce a failure. Timing varies between runs, so a failure may not recur immediately. */
export const reproduceAttempts = 5;
/**
 * A failure is confirmed if it recurs in two out of three reruns. Otherwise, it is considered flaky and the search
 * continues.
 */
const confirmations = { of: 3, enough: 2 };
/**
 * The minimum time budget for shrinking, in milliseconds. If half of the search budget is longer, that duration is used
 * instead.
 */
const minShrinkBudget = 20_000;

/**
 * Runs schedules in parallel until the code fails or the time budget is used up. The fault-free schedule runs first,
 * followed by {@link SearchStrategy.rounds} and then the extras. A flaky failure is hard to learn from, so it is
 * returned only if the search finds no reproducible failure in time.
 * @throws HumanError such as 'does-not-compile', 'does-not-fit' or 'service-down' if the search cannot run.
 * @throws The signal's reason if aborted.
 */
export async function searchLoop<S extends HasFaults>(options: SearchStrategy<S>): Promise<SearchOutcome<S>> {
  const over = new AbortController();
  const own = { ...options, signal: AbortSignal.any([options.signal, over.signal]) };
  const tries = new ScheduleRunner(own);
  try {
    let rare: Found<S> | undefined;
    for await (const broke of findFailures(tries, own)) {
      if (own.extent === 'brief')
        return { ...broke, found: true, shrunk: broke.schedule, replays: { of: 0, failed: 0 } };
      const { shrunk, verdict } = await shrunkOf(own, broke.schedule, broke.verdict);
      own.progress(confirming(verdict), 1);
      const { runs, verdicts } = await reproduce(own, shrunk, confirmations);
      const found: Found<S> = {
        ...broke,
        found: true,
        shrunk,
        verdict,
        replays: { of: runs, failed: verdicts.length },
      };
      if (verdicts.length >= confirmations.enough) return found;
      rare ??= found;
    }
    return rare ?? { found: false, tries: tries.count, ms: tries.ms };
  } finally {
    over.abort();
    await tries.settled();
  }
}

async function* findFailures<S>(
  tries: ScheduleRunner<S>,
  options: SearchStrategy<S>,
): AsyncGenerator<FailedRun<S>, void> {
  const { faultFree, most, rounds = [], orders, extras, extent, complexity, isRelated = () => true } = options;
  const overtime = extent === 'whole' || extent === 'complete';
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
      return [...queue].find((one) => !failed || one === faultFree || isRelated(failed, one));
    };
    /** Yields the round's schedules, then interleavings to use any spare capacity. */
    function* filled(): Generator<S, void> {
      for (let one = upcoming(); one; one = upcoming()) if (queue.delete(one)) yield one;
      // If the number of runs is limited, the systematic rounds take priority.
      while (broke.length === 0 && most === undefined) {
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
  if (extent !== 'brief') yield* tries.failures(extras());
}

async function shrunkOf<S extends HasFaults>(
  options: SearchStrategy<S>,
  schedule: S,
  first: Verdict,
): Promise<Pick<Found<S>, 'shrunk' | 'verdict'>> {
  const { budget, progress } = options;
  const until = performance.now() + Math.max(budget / 2, minShrinkBudget);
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

/**
 * Reruns a schedule in parallel and returns the failing verdicts. The `of` option limits the number of runs. The
 * `enough` option is the number of failures needed to stop early.
 */
async function reproduce<S>(
  options: SearchStrategy<S>,
  schedule: S,
  { of, enough }: { readonly of: number; readonly enough: number },
): Promise<{ readonly runs: number; readonly verdicts: readonly Verdict[] }> {
  let runs = 0;
  const verdicts: Verdict[] = [];
  const over = new AbortController();
  const own = { ...options, signal: AbortSignal.any([options.signal, over.signal]) };
  let left = of;
  const lane = async (): Promise<void> => {
    while (left-- > 0 && verdicts.length < enough) {
      const verdict = await runSchedule(own, schedule);
      runs += 1;
      if (isFailure(verdict)) verdicts.push(verdict);
      if (verdicts.length >= enough) over.abort();
    }
  };
  const lanes = Array.from({ length: Math.min(of, options.room.width) }, lane);
  const failed = (await Promise.allSettled(lanes)).find((end) => end.status === 'rejected');
  if (failed && verdicts.length < enough) throw failed.reason;
  return { runs, verdicts };
}

function confirming({ sentence }: Verdict): Text {
  return text(
    `Found a failure: ${sentence.en} Checking whether it is reproducible.`,
    `攻破了：${sentence['zh-cn']}正在确认能否重现。`,
  );
}

function shrinking({ sentence }: Verdict, from: number, to: number): Text {
  return text(
    `Found a failure: ${sentence.en} Trying to reproduce it with ${to} of the ${from} faults.`,
    `攻破了：${sentence['zh-cn']}正在尝试只用 ${from} 个故障中的 ${to} 个。`,
  );
}
