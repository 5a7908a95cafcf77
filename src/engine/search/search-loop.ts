/** The search for a schedule of faults that breaks a client's code: tries, then shrinks what it has found. */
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
   * What is tried before chance comes in, all of it as far as the time goes. The first round is asked for when the run without any
   * fault is over, each other when the round before it is.
   */
  readonly rounds?: readonly (() => readonly Schedule[])[];
  /** Then these, each asked for when its turn has come. */
  orders?(): Iterable<Schedule>;
  /** What is tried after that, in turn with the schedules of the seed. */
  pairs?(): Iterable<Schedule>;
  /** The same seed: the same schedules in the same order. */
  readonly seed: number;
  readonly extent?: SearchExtent | undefined;
}

export interface Found extends FailedRun {
  readonly found: true;
  /** The verdict is of its last run that broke the code. */
  readonly shrunk: Schedule;
}

export type SearchOutcome = Found | { readonly found: false; readonly tries: number; readonly ms: number };

/** Real runs have their own timing: what broke the code once may take so many tries to break it again. */
export const reproduceAttempts = 5;
/** What was found is to break the code again in most of so many tries more; else it came about by chance, and another is looked for. */
const confirmations = { of: 3, enough: 2 };
/** Shrinking may take half of what the search may, and at least this, ms. */
const leastForShrinking = 20_000;
/** A schedule that was tried is passed over so often in a row before it is tried again. */
const passedOver = 50;

/**
 * The schedules of a seed, in order: first none at all, then one of each kind of fault alone, which is enough for most
 * bugs; then any, each once as long as there are new ones.
 */
export function* seededSchedules(seed: number, faults: readonly FaultRange[]): Generator<Schedule, never> {
  yield { seed: seedAt(seed, 0), faults: [] };
  const known = new Set<string>([scheduleKey({ faults: [] })]);
  const kinds = shuffled(randomFrom(seed), faults);
  let passed = 0;
  for (let n = 1; ; n++) {
    const kind = kinds[n - 1];
    const own = seedAt(seed, n);
    const schedule = kind ? randomSchedule(own, [kind], 1) : randomSchedule(own, faults);
    const name = scheduleKey(schedule);
    if (known.has(name) && passed++ < passedOver) continue;
    passed = 0;
    known.add(name);
    yield schedule;
  }
}

/**
 * Tries schedules, several side by side: none at all, {@link SearchOptions.rounds}, and then those of the
 * seed until the code breaks or the time is over. What breaks it once and hardly ever again would be of little use to whoever
 * is to see it: it is the answer only if nothing better was found in the time.
 * @throws HumanError 'does-not-compile', 'does-not-fit', 'service-down'… when there is nothing to search; the signal's reason
 */
export async function search(options: SearchOptions): Promise<SearchOutcome> {
  const over = new AbortController();
  const own = { ...options, signal: AbortSignal.any([options.signal, over.signal]) };
  const tries = new ScheduleRunner(own);
  try {
    let rare: Found | undefined;
    for await (const broke of breaking(tries, own)) {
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

async function* breaking(tries: ScheduleRunner, options: SearchOptions): AsyncGenerator<FailedRun, void> {
  const { seed, faults, most, rounds = [], orders, pairs, extent } = options;
  const brief = extent === 'brief';
  const schedules = seededSchedules(seed, faults);
  const calm = schedules.next().value;
  let planned: readonly Schedule[] = [calm];
  const interleavings = (function* (): Generator<Schedule, void> {
    yield* orders?.() ?? [];
  })();
  const later = (function* (): Generator<Schedule, void> {
    yield* interleavings;
    if (brief) return;
    // Pairs are made of the first round.
    while (planned.includes(calm)) yield schedules.next().value;
    yield* alternate(pairs?.() ?? [], schedules);
  })();
  const broke: FailedRun[] = [];
  /** Later ones fill the room beside the last of a round, as long as nothing has broken. */
  function* filled(): Generator<Schedule, void> {
    yield* planned;
    // Where tries are counted, none is spent out of turn.
    while (broke.length === 0 && most === undefined && tries.ms < options.budget) {
      const { done, value } = later.next();
      if (done) return;
      yield value;
    }
  }
  for (const next of [...rounds, () => []]) {
    // All of a round before any is looked at, since each tells something of the code; then they go first, as the simplest.
    for await (const one of tries.failures(filled(), planned, extent === 'whole' || extent === 'complete')) {
      if (brief || one.schedule === calm) yield one;
      else broke.push(one);
    }
    // A place has a line to point to, which a situation has not.
    const rankOf = ({ schedule }: FailedRun): number =>
      planned.includes(schedule) ? Number(Boolean(schedule.scenario)) : 2;
    if (!planned.includes(calm)) yield* broke.splice(0).sort((a, b) => rankOf(a) - rankOf(b));
    planned = next();
  }
  yield* broke;
  if (extent === 'complete') yield* tries.failures(interleavings, undefined, true);
  yield* tries.failures(later);
}

/** One of each in turn; of the second alone when the first has no more. */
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
  const until = performance.now() + Math.max(budget / 2, leastForShrinking);
  let verdict = first;
  const parts = await shrink(
    schedule.faults,
    async (faults) => {
      progress(shrinking(first, schedule.faults.length, faults.length), 1);
      const [again] = await broken(options, { ...schedule, faults }, { of: reproduceAttempts, enough: 1 });
      verdict = again ?? verdict;
      return again !== undefined;
    },
    () => performance.now() >= until,
  );
  return { shrunk: { ...schedule, faults: parts }, verdict };
}

/** Whether what was found breaks the code again, and not by chance. */
async function isConfirmed(options: SearchOptions, { verdict, shrunk }: Found): Promise<boolean> {
  options.progress(confirming(verdict), 1);
  return (await broken(options, shrunk, confirmations)).length >= confirmations.enough;
}

/** The verdicts on the code as a schedule has broken it, of up to so many tries side by side; it ends when there are enough. */
async function broken(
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
    `It broke: ${sentence.en} Trying whether it does so again.`,
    `攻破了：${sentence['zh-cn']}正在确认能否重现。`,
  );
}

function shrinking({ sentence }: Verdict, from: number, to: number): Text {
  return text(
    `It broke: ${sentence.en} Trying with ${to} of the ${from} faults.`,
    `攻破了：${sentence['zh-cn']}正在尝试只用 ${from} 个故障中的 ${to} 个。`,
  );
}
