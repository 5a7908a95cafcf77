/** Plans the fault cases at every injection point, and tracks their outcomes. */
import type { HistoryEvent, Verdict } from '../../protocol/history.ts';
import type { PointResult } from '../../protocol/injection-results.ts';
import { type PublishedCaseName, publishedNames } from '../../protocol/published-faults.ts';
import type { SearchResult } from '../../protocol/search-result.ts';
import { describeFault } from './descriptions.ts';
import { type FaultCasePlan, type Injection, injectionsAfter, injectionsAt } from './fault-case-plan.ts';
import type { PlannedFault, Schedule } from './fault-schedule.ts';
import { findPoints, type InjectionPoint, isDisruptive, pointKey } from './injection-points.ts';
import { randomFrom, seedAt, shuffled } from './random.ts';
import { isFailure } from './schedule-runner.ts';
import { cacheFlushesAt, cacheFlushesFor, hitUnknownScript, isCacheFlush } from './script-cache.ts';

interface Run {
  readonly verdict: Verdict;
  readonly events: readonly HistoryEvent[];
}

type CaseResult = PointResult['trials'][number];

/**
 * The maximum number of retries for a fault case. `unreached` applies if the run never reached the injection point, and
 * `unknown` applies if the run was inconclusive.
 */
const retries = { unreached: 5, unknown: 2 } as const;

interface Entry extends Omit<Injection, 'behind'> {
  /**
   * The prerequisite fault in the original plan. Injecting this fault first makes the code reach the injection point. A
   * retry may use a different prerequisite, which is stored in the `behind` field.
   */
  readonly planned: PlannedFault | undefined;
  behind?: PlannedFault | undefined;
  schedule: Schedule;
  /** Whether the targeted command would have had no effect even without the fault. */
  idle?: boolean;
  end?: Omit<CaseResult, 'name'>;
  /** The injection points that the code reached in this case's run. */
  passed?: readonly InjectionPoint[];
  /** The injection points reached before the first fault. */
  beforeFault?: readonly InjectionPoint[];
}

export class InjectionCoverage {
  readonly #cases: FaultCasePlan;
  /** Injection points by key. The points found in the fault-free run come first, in execution order. */
  readonly #points = new Map<string, InjectionPoint>();
  readonly #entries: Entry[] = [];
  /** The injection points that were reached with an empty Redis script cache and no other faults. */
  #emptyCachePoints: readonly InjectionPoint[] = [];

  constructor(trials: FaultCasePlan = { visited: [], each: [] }) {
    this.#cases = trials;
  }

  /** Records a run's outcome. The first run, which has no faults, discovers the injection points. */
  record(schedule: Schedule, run: Run): void {
    const { visited } = this.#cases;
    const entry = this.#entries.find((one) => one.schedule === schedule);
    if (entry && (!entry.end || isOpen(entry))) {
      entry.end = endOf(schedule.faults, run);
      entry.idle =
        entry.end.outcome === 'holds' &&
        !schedule.faults.some(isCacheFlush) &&
        hitUnknownScript(entry.point, run.events);
      entry.passed = findPoints(run.events, visited);
      entry.beforeFault = findPoints(beforeFirstFault(run.events), visited);
    }
    if (!schedule.faults.every(isCacheFlush) || schedule.order || schedule.scenario) return;
    if (schedule.faults.length > 0) this.#emptyCachePoints = findPoints(run.events, visited);
    else if (this.#points.size === 0) this.#learn(findPoints(run.events, visited));
  }

  /**
   * Returns one schedule per fault case for each injection point found in the fault-free run. If the code depends on
   * the Redis script cache, also returns a schedule that starts with an empty cache.
   */
  schedules(seed: number): readonly Schedule[] {
    const points = [...this.#points.values()];
    const faults = cacheFlushesAt(points);
    const cacheFlushes = faults.length > 0 ? [{ seed: seedAt(seed, 0), faults }] : [];
    return [...cacheFlushes, ...this.#plan(seed, injectionsAt(points, this.#cases))];
  }

  /**
   * Returns a planning function for each round after the initial {@link schedules} round. Record each round's results
   * before calling the next function. If any fault case has exposed a failure, the remaining functions return no
   * schedules.
   */
  followUps(seed: number): readonly (() => readonly Schedule[])[] {
    const rounds = [
      () => [...this.#missed(seed), ...this.#behind(seed)],
      ...Array.from({ length: retries.unreached }, (_, round) => () => this.#again(seed, round)),
    ];
    return rounds.map((round) => () => (this.#entries.some(({ end }) => end?.outcome === 'broke') ? [] : round()));
  }

  /**
   * Plans fault cases for injection points that were not discovered in the fault-free run. Later runs reached these
   * injection points without the help of a fault.
   */
  #missed(seed: number): readonly Schedule[] {
    const known = [...this.#points.values()];
    const late = this.#learn([
      ...this.#emptyCachePoints,
      ...this.#entries.flatMap(({ beforeFault = [] }) => beforeFault),
    ]);
    // Clock skew applies only to a process's first injection point, which `injectionsAt` determines from the list it
    // receives. Pass the full list, then filter the result to the new injection points.
    const attempts = injectionsAt([...known, ...late], this.#cases).filter(({ point }) => late.includes(point));
    return this.#plan(seed, attempts);
  }

  /**
   * Plans fault cases for injection points that the code reaches only after a fault, such as points in recovery or
   * retry logic. Each schedule first injects the fault that revealed the injection point, and then the fault being
   * tested.
   */
  #behind(seed: number): readonly Schedule[] {
    const attempts = this.#entries.flatMap(({ fault, end, passed = [] }) =>
      end?.outcome === 'holds' ? injectionsAfter(fault, this.#learn(passed), this.#cases) : [],
    );
    return this.#plan(seed, attempts);
  }

  /**
   * Plans retries for fault cases that did not reach their injection point, which often happens because of timing. The
   * first retry uses the original plan. Later retries also try other faults that are known to lead to the same
   * injection point. If a run was inconclusive (for example, because the machine was busy), its schedule is retried
   * unchanged.
   */
  #again(seed: number, round: number): readonly Schedule[] {
    const leading = this.#entries.filter(({ behind, end }) => !behind && end?.outcome === 'holds');
    return this.#entries.filter(isOpen).flatMap((entry) => {
      if (entry.end?.outcome === 'unknown') return round < retries.unknown ? entry.schedule : [];
      const has = (points: readonly InjectionPoint[] = []): boolean =>
        points.some((one) => pointKey(one) === pointKey(entry.point));
      const leads = leading
        .filter(({ passed, beforeFault }) => has(passed) && !has(beforeFault))
        .map(({ fault }) => fault);
      const others = leads.filter((lead) => lead !== entry.planned);
      const ways = [entry.planned, ...(entry.idle ? [] : shuffled(randomFrom(seed), others))];
      entry.behind = ways[round % ways.length];
      entry.schedule = scheduleFor(seed, entry);
      return entry.schedule;
    });
  }

  /**
   * Yields each pair of fault cases once, in an order determined by the seed. A pair is skipped if both faults have the
   * same target, because the faults would cancel each other out.
   */
  *pairs(seed: number): Generator<Schedule, void> {
    const random = randomFrom(seed);
    const faults = this.#entries.flatMap(({ fault, planned }) => (planned ? [] : [fault]));
    const all = faults.flatMap((a, i) => faults.slice(i + 1).flatMap((b) => (a.target === b.target ? [] : [[a, b]])));
    for (const pair of shuffled(random, all)) yield { seed: seedAt(seed, 0), faults: pair };
  }

  /** Returns the schedule for a fault case. `point` is the injection point's index in {@link result}. */
  scheduleOf(point: number, name: PublishedCaseName): Schedule | undefined {
    return this.#tried()[point]?.find(({ caseId }) => publishedNames[caseId] === name)?.schedule;
  }

  /** The coverage to include in the search result. Empty if no fault cases were planned. */
  get result(): Pick<SearchResult, 'places'> {
    const points = this.#tried().map((entries): PointResult => {
      const [{ point }] = entries;
      const injected = entries.filter(({ end }) => end && end.outcome !== 'unreached');
      const ways = injected.length > 0 ? injected.map(({ behind }) => behind) : entries.map(({ planned }) => planned);
      const behind = ways.includes(undefined) ? cacheFlushesFor([point])[0] : ways[0];
      const { process, during, side, command, line } = point;
      const trials = entries.map(
        ({ caseId, end }): CaseResult => ({ name: publishedNames[caseId], outcome: 'untried', ...end }),
      );
      const more = { ...(line ? { line } : {}), ...(behind ? { behind: describeFault(behind) } : {}) };
      return { process, during, side, command, ...more, trials };
    });
    return points.length > 0 ? { places: points } : {};
  }

  /** Registers injection points and returns the new ones. */
  #learn(points: readonly InjectionPoint[]): readonly InjectionPoint[] {
    const known = this.#points.size;
    for (const point of points) if (!this.#points.has(pointKey(point))) this.#points.set(pointKey(point), point);
    return [...this.#points.values()].slice(known);
  }

  #plan(seed: number, attempts: readonly Injection[]): readonly Schedule[] {
    const entries = attempts.map((one) => ({ ...one, planned: one.behind, schedule: scheduleFor(seed, one) }));
    this.#entries.push(...entries);
    return entries.map(({ schedule }) => schedule);
  }

  /** Returns the planned cases, grouped by injection point. */
  #tried(): readonly (readonly [Entry, ...Entry[]])[] {
    const byPoint = Map.groupBy(this.#entries, ({ point }) => point);
    return [...this.#points.values()].flatMap((point) => {
      const [first, ...others] = byPoint.get(point) ?? [];
      return first ? [[first, ...others] as const] : [];
    });
  }
}

/** Returns whether a fault case was attempted but did not produce a conclusive result. */
function isOpen({ end, idle = false }: Entry): boolean {
  return idle || end?.outcome === 'unreached' || end?.outcome === 'unknown';
}

/** Builds a case's schedule. All cases use the same seed, so their runs differ only in their faults. */
function scheduleFor(seed: number, { point, behind, fault }: Pick<Entry, 'point' | 'behind' | 'fault'>): Schedule {
  const cacheFlushes = cacheFlushesFor(behind?.from.at ? [behind.from.at, point] : [point]);
  return { seed: seedAt(seed, 0), faults: [...cacheFlushes, ...(behind ? [behind] : []), fault] };
}

/**
 * Returns the events that precede the first fault. Restarts are not treated as faults here, because they only flush the
 * script cache at the start of a run.
 */
function beforeFirstFault(events: readonly HistoryEvent[]): readonly HistoryEvent[] {
  const first = events.findIndex(
    (event) => isDisruptive(event) && !(event.type === 'fault' && event.fault === 'restart'),
  );
  return first < 0 ? events : events.slice(0, first);
}

/**
 * Returns the outcome of a fault case.
 * @param faults The scheduled faults. The last element is the fault being tested.
 */
function endOf(faults: readonly PlannedFault[], { verdict, events }: Run): Omit<CaseResult, 'name'> {
  if (isFailure(verdict)) return { outcome: 'broke', sentence: verdict.sentence };
  if (verdict.outcome !== 'holds') return { outcome: 'unknown' };
  const injected = events.flatMap((one) =>
    one.type === 'fault' && one.phase === 'begin' ? [`${one.fault} ${one.target}`] : [],
  );
  const planned = faults.map(({ kind, target }) => `${kind} ${target}`);
  const times = (all: readonly string[]): number => all.filter((one) => one === planned.at(-1)).length;
  return { outcome: times(injected) >= times(planned) ? 'holds' : 'unreached' };
}
