/** Runs the search loop on fault schedules, and fills its remaining time with random schedules. */
import { text } from '../../common/text/text.ts';
import { describeSchedule } from './descriptions.ts';
import { type FaultRange, randomSchedule, type Schedule, scheduleKey } from './fault-schedule.ts';
import { randomFrom, seedAt, shuffled } from './random.ts';
import { type SearchOutcome, type SearchStrategy, searchLoop } from './search-loop.ts';

export interface SearchOptions
  extends Omit<SearchStrategy<Schedule>, 'faultFree' | 'extras' | 'complexity' | 'describe'> {
  readonly faults: readonly FaultRange[];
  /** Yields the schedules that alternate with random schedules after the systematic phases. */
  extras?(): Iterable<Schedule>;
  /** Returns a random schedule with a generated workload. */
  vary?(schedule: Schedule): Schedule;
  /** The same seed yields the same schedules in the same order. */
  readonly seed: number;
}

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

/** @throws the same errors as {@link searchLoop}. */
export function search(options: SearchOptions): Promise<SearchOutcome<Schedule>> {
  const { seed, faults, extras, vary = (one) => one } = options;
  const random = seededSchedules(seed, faults);
  return searchLoop<Schedule>({
    ...options,
    faultFree: random.next().value,
    extras: () => alternate(extras?.() ?? [], () => vary(random.next().value)),
    complexity,
    describe: (schedule) =>
      schedule.order
        ? [text('Interleave the commands of two concurrent clients.', '调整两个并发客户端的命令交错顺序。')]
        : describeSchedule(schedule),
  });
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
