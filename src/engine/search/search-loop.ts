/** Searches for a fault schedule that makes the code fail, then shrinks that schedule. */
import type { Verdict } from '../../protocol/history.ts';
import { isFailure } from '../../protocol/scene-evidence.ts';
import type { SearchExtent } from '../../protocol/search-result.ts';
import { type Text, text } from '../../protocol/text.ts';
import { type FaultRange, randomSchedule, type Schedule, scheduleKey } from './fault-schedule.ts';
import { randomFrom, seedAt, shuffled } from './random.ts';
import { type FailedRun, type RunnerOptions, runSchedule, ScheduleRunner } from './schedule-runner.ts';
import { shrink } from './shrink.ts';

export interface SearchOptions extends RunnerOptions {
  readonly faults: readonly FaultRange[];
  /**
   * Functions that each generate one round of systematic schedules. Time permitting, all rounds run. They take priority
   * over random schedules. The first round is generated after the fault-free run. Each later round is generated when
   * the previous round finishes.
   */
  readonly rounds?: readonly (() => readonly Schedule[])[];
  /** Lazily yields a schedule for each interleaving. These schedules run after the systematic rounds. */
  orders?(): Iterable<Schedule>;
  /** Yields the schedules that alternate with random schedules after the systematic phases. */
  extras?(): Iterable<Schedule>;
  /** Returns a random schedule with a generated workload. */
  vary?(schedule: Schedule): Schedule;
  /** Selects the schedules of a round that still run after a failure, before it is reported. Default: all. */
  isRelated?(failed: Schedule, other: Schedule): boolean;
  /** The same seed yields the same schedules in the same order. */
  readonly seed: number;
  readonly extent?: SearchExtent | undefined;
}

export interface Found extends FailedRun {
  readonly found: true;
  /** The shrunk schedule. `verdict` comes from its last failed run. */
  readonly shrunk: Schedule;
  /** The number of times that the shrunk schedule was run again, and how many of those runs failed. */
  readonly replays: { readonly of: number; readonly failed: number };
}

export type SearchOutcome = Found | { readonly found: false; readonly tries: number; readonly ms: number };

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
/** The maximum number of duplicate schedules to skip in a row. Beyond this limit, a duplicate is allowed to run. */
const maxSkipped = 50;

/**
 * Yields the schedules for a seed, starting with a fault-free schedule. Next comes one single-fault schedule per fault
 * kind, because a single fault exposes most bugs. The remaining schedules are random. A schedule is repeated only after
 * `maxSkipped` duplicates in a row have been skipped.
 */
export function* seededSchedules(seed: number, faults: readonly FaultRange[]): Generator<Schedule, never> {
  yield { seed: seedAt(seed, 0), faults: [] };
  const known = new Set<string>([scheduleKey({ faults: [] })]);
  const kinds = shuffled(randomFrom(seed), faults);
  let skipped = 0;
  for (let n = 1; ; n++) {
    const kind = kinds[n - 1];
    const own = seedAt(seed, n);
    const schedule = kind ? randomSchedule(own, [kind], 1) : randomSchedule(own, faults);
    const name = scheduleKey(schedule);
    if (known.has(name) && skipped++ < maxSkipped) continue;
    skipped = 0;
    known.add(name);
    yield schedule;
  }
}

/**
 * Runs schedules in parallel until the code fails or the time budget is used up. The fault-free schedule runs first,
 * followed by {@link SearchOptions.rounds} and then random schedules. A flaky failure is hard to learn from, so it is
 * returned only if the search finds no reproducible failure in time.
 * @throws HumanError such as 'does-not-compile', 'does-not-fit' or 'service-down' if the search cannot run.
 * @throws The signal's reason if aborted.
 */
export async function search(options: SearchOptions): Promise<SearchOutcome> {
  const over = new AbortController();
  const own = { ...options, signal: AbortSignal.any([options.signal, over.signal]) };
  const tries = new ScheduleRunner(own);
  try {
    let rare: Found | undefined;
    for await (const broke of findFailures(tries, own)) {
      if (own.extent === 'brief')
        return { ...broke, found: true, shrunk: broke.schedule, replays: { of: 0, failed: 0 } };
      const { shrunk, verdict } = await shrunkOf(own, broke.schedule, broke.verdict);
      own.progress(confirming(verdict), 1);
      const { runs, verdicts } = await reproduce(own, shrunk, confirmations);
      const found: Found = { ...broke, found: true, shrunk, verdict, replays: { of: runs, failed: verdicts.length } };
      if (verdicts.length >= confirmations.enough) return found;
      rare ??= found;
    }
    return rare ?? { found: false, tries: tries.count, ms: tries.ms };
  } finally {
    over.abort();
    await tries.settled();
  }
}

async function* findFailures(tries: ScheduleRunner, options: SearchOptions): AsyncGenerator<FailedRun, void> {
  const {
    seed,
    faults,
    most,
    rounds = [],
    orders,
    extras,
    extent,
    vary = (one) => one,
    isRelated = () => true,
  } = options;
  const overtime = extent === 'whole' || extent === 'complete';
  const random = seededSchedules(seed, faults);
  const faultFree = random.next().value;
  const interleavings = (function* (): Generator<Schedule, void> {
    yield* orders?.() ?? [];
  })();
  const broke: FailedRun[] = [];
  for (const plan of [() => [faultFree], ...rounds]) {
    const planned = plan();
    const queue = new Set(planned);
    /** After a failure, only the related schedules run. The others wait in case the failure is not reproducible. */
    const upcoming = (): Schedule | undefined => {
      const failed = broke[0]?.schedule;
      return [...queue].find((one) => !failed || one === faultFree || isRelated(failed, one));
    };
    /** Yields the round's schedules, then interleavings to use any spare capacity. */
    function* filled(): Generator<Schedule, void> {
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
  if (extent !== 'brief') yield* tries.failures(alternate(extras?.() ?? [], () => vary(random.next().value)));
}

/** Ranks failures by how hard they are to follow. A single fault is the easiest, because it identifies a source line. */
function complexity({ faults, script }: Schedule): number {
  return (faults.length || 3) + faults.filter(({ meanwhile }) => meanwhile).length + (script?.steps.length ?? 0);
}

/** Alternates between two sequences, then continues with the second when the first is exhausted. */
function* alternate<T>(some: Iterable<T>, endless: () => T): Generator<T, never> {
  for (const one of some) yield* [one, endless()];
  for (;;) yield endless();
}

async function shrunkOf(
  options: SearchOptions,
  schedule: Schedule,
  first: Verdict,
): Promise<Pick<Found, 'shrunk' | 'verdict'>> {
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
async function reproduce(
  options: SearchOptions,
  schedule: Schedule,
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
