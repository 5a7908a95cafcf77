/** Searches for a fault schedule that makes the code fail, then shrinks that schedule. */
import type { Verdict } from '../../protocol/history.ts';
import type { SearchExtent } from '../../protocol/search-result.ts';
import { type Text, text } from '../../protocol/text.ts';
import { type FaultRange, randomSchedule, type Schedule, scheduleKey } from './fault-schedule.ts';
import { randomFrom, seedAt, shuffled } from './random.ts';
import { type FailedRun, isFailure, type RunnerOptions, runSchedule, ScheduleRunner } from './schedule-runner.ts';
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
  /**
   * Yields schedules that combine two fault cases. After testing the interleavings, the search alternates between these
   * schedules and random schedules.
   */
  pairs?(): Iterable<Schedule>;
  /** The same seed yields the same schedules in the same order. */
  readonly seed: number;
  readonly extent?: SearchExtent | undefined;
}

export interface Found extends FailedRun {
  readonly found: true;
  /** The shrunk schedule. `verdict` comes from its last failed run. */
  readonly shrunk: Schedule;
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
      if (own.extent === 'brief') return { ...broke, found: true, shrunk: broke.schedule };
      const found: Found = { ...broke, found: true, ...(await shrunkOf(own, broke.schedule, broke.verdict)) };
      if (await isConfirmed(own, found)) return found;
      rare ??= found;
    }
    return rare ?? { found: false, tries: tries.count, ms: tries.ms };
  } finally {
    over.abort();
    await tries.settled();
  }
}

async function* findFailures(tries: ScheduleRunner, options: SearchOptions): AsyncGenerator<FailedRun, void> {
  const { seed, faults, most, rounds = [], orders, pairs, extent } = options;
  const brief = extent === 'brief';
  const schedules = seededSchedules(seed, faults);
  const faultFree = schedules.next().value;
  let planned: readonly Schedule[] = [faultFree];
  const interleavings = (function* (): Generator<Schedule, void> {
    yield* orders?.() ?? [];
  })();
  const later = (function* (): Generator<Schedule, void> {
    yield* interleavings;
    if (brief) return;
    // Pairs of fault cases cannot be generated until the first round has been planned. Use random schedules until then.
    while (planned.includes(faultFree)) yield schedules.next().value;
    yield* alternate(pairs?.() ?? [], schedules);
  })();
  const broke: FailedRun[] = [];
  /**
   * Yields the current round's schedules. If no run has failed, also yields later schedules to use any spare capacity.
   */
  function* filled(): Generator<Schedule, void> {
    yield* planned;
    // Do not start extra schedules if the number of runs is limited, because the systematic rounds take priority.
    while (broke.length === 0 && most === undefined && tries.ms < options.budget) {
      const { done, value } = later.next();
      if (done) return;
      yield value;
    }
  }
  for (const next of [...rounds, () => []]) {
    // Finish the round before reporting failures, because every run adds coverage. Report this round's failures first,
    // since its schedules are simpler than the later schedules.
    for await (const one of tries.failures(filled(), planned, extent === 'whole' || extent === 'complete')) {
      if (brief || one.schedule === faultFree) yield one;
      else broke.push(one);
    }
    // Prefer fault cases to scenarios, because an injection point identifies a source line.
    const rankOf = ({ schedule }: FailedRun): number =>
      planned.includes(schedule) ? Number(Boolean(schedule.scenario)) : 2;
    if (!planned.includes(faultFree)) yield* broke.splice(0).sort((a, b) => rankOf(a) - rankOf(b));
    planned = next();
  }
  yield* broke;
  if (extent === 'complete') yield* tries.failures(interleavings, undefined, true);
  yield* tries.failures(later);
}

/** Alternates between two sequences, then continues with the second when the first is exhausted. */
function* alternate<T>(some: Iterable<T>, endless: Iterator<T, never>): Generator<T, never> {
  for (const one of some) yield* [one, endless.next().value];
  for (;;) yield endless.next().value;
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
      const [again] = await reproduce(options, { ...schedule, faults }, { of: reproduceAttempts, enough: 1 });
      verdict = again ?? verdict;
      return again !== undefined;
    },
    () => performance.now() >= until,
  );
  return { shrunk: { ...schedule, faults: parts }, verdict };
}

/** Returns whether the failure reproduces reliably. */
async function isConfirmed(options: SearchOptions, { verdict, shrunk }: Found): Promise<boolean> {
  options.progress(confirming(verdict), 1);
  return (await reproduce(options, shrunk, confirmations)).length >= confirmations.enough;
}

/**
 * Reruns a schedule in parallel and returns the failing verdicts. The `of` option limits the number of runs. The
 * `enough` option is the number of failures needed to stop early.
 */
async function reproduce(
  options: SearchOptions,
  schedule: Schedule,
  { of, enough }: { readonly of: number; readonly enough: number },
): Promise<readonly Verdict[]> {
  const verdicts: Verdict[] = [];
  const over = new AbortController();
  const own = { ...options, signal: AbortSignal.any([options.signal, over.signal]) };
  let left = of;
  const lane = async (): Promise<void> => {
    while (left-- > 0 && verdicts.length < enough) {
      const verdict = await runSchedule(own, schedule);
      if (isFailure(verdict)) verdicts.push(verdict);
      if (verdicts.length >= enough) over.abort();
    }
  };
  const lanes = Array.from({ length: Math.min(of, options.room.width) }, lane);
  const failed = (await Promise.allSettled(lanes)).find((end) => end.status === 'rejected');
  if (failed && verdicts.length < enough) throw failed.reason;
  return verdicts;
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
