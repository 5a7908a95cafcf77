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

/** A trial is played so many times more when it has not struck, and when it has proved nothing. */
const retries = { unreached: 5, unknown: 2 } as const;

interface Entry extends Omit<Injection, 'behind'> {
  /** The fault that was to lead to the place at first, and the one that is to now. */
  readonly planned: PlannedFault | undefined;
  behind?: PlannedFault | undefined;
  schedule: Schedule;
  /** It has struck a command that did nothing. */
  idle?: boolean;
  end?: Omit<CaseResult, 'name'>;
  /** The places that the code came by in its run. */
  passed?: readonly InjectionPoint[];
  /** Those of them that it came by before anything had struck. */
  unharmed?: readonly InjectionPoint[];
}

export class InjectionCoverage {
  readonly #cases: FaultCasePlan;
  /** By their names: first those of the run without faults, in the order of the code. */
  readonly #points = new Map<string, InjectionPoint>();
  readonly #entries: Entry[] = [];
  /** The places of a run whose only fault was that Redis had forgotten its scripts. */
  #forgetful: readonly InjectionPoint[] = [];

  constructor(trials: FaultCasePlan = { visited: [], each: [] }) {
    this.#cases = trials;
  }

  /** Takes note of a run: the first one, which had no fault, shows the places. */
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
      entry.unharmed = findPoints(beforeFirstFault(run.events), visited);
    }
    if (!schedule.faults.every(isCacheFlush) || schedule.order || schedule.scenario) return;
    if (schedule.faults.length > 0) this.#forgetful = findPoints(run.events, visited);
    else if (this.#points.size === 0) this.#learn(findPoints(run.events, visited));
  }

  /** A schedule for each trial at each place of the run without faults, and one in which Redis has forgotten the code's scripts. */
  schedules(seed: number): readonly Schedule[] {
    const points = [...this.#points.values()];
    const faults = cacheFlushesAt(points);
    const forgetting = faults.length > 0 ? [{ seed: seedAt(seed, 0), faults }] : [];
    return [...forgetting, ...this.#plan(seed, injectionsAt(points, this.#cases))];
  }

  /** The rounds after {@link schedules}: each is asked for when the one before is heard, and is empty once a fault has broken the code. */
  followUps(seed: number): readonly (() => readonly Schedule[])[] {
    const rounds = [
      () => [...this.#missed(seed), ...this.#behind(seed)],
      ...Array.from({ length: retries.unreached }, (_, round) => () => this.#again(seed, round)),
    ];
    return rounds.map((round) => () => (this.#entries.some(({ end }) => end?.outcome === 'broke') ? [] : round()));
  }

  /** Each trial at the places that the run without faults happened not to come by, and another run did before its fault. */
  #missed(seed: number): readonly Schedule[] {
    const known = [...this.#points.values()];
    const late = this.#learn([...this.#forgetful, ...this.#entries.flatMap(({ unharmed = [] }) => unharmed)]);
    // Among all, since a clock is set wrong at a process's first place only.
    const attempts = injectionsAt([...known, ...late], this.#cases).filter(({ point }) => late.includes(point));
    return this.#plan(seed, attempts);
  }

  /**
   * Schedules for the places that the code came to only after a fault, as those of a recovery or a second try: each has the first
   * fault that led there, and then its own.
   */
  #behind(seed: number): readonly Schedule[] {
    const attempts = this.#entries.flatMap(({ fault, end, passed = [] }) =>
      end?.outcome === 'holds' ? injectionsAfter(fault, this.#learn(passed), this.#cases) : [],
    );
    return this.#plan(seed, attempts);
  }

  /**
   * For the trials whose run did not come by their place, which is often a matter of timing. Each time they go another way: as they
   * were planned, or behind one of the faults that led there. One that has proved nothing, as on a busy machine, is played as it was.
   */
  #again(seed: number, round: number): readonly Schedule[] {
    const leading = this.#entries.filter(({ behind, end }) => !behind && end?.outcome === 'holds');
    return this.#entries.filter(isOpen).flatMap((entry) => {
      if (entry.end?.outcome === 'unknown') return round < retries.unknown ? entry.schedule : [];
      const has = (points: readonly InjectionPoint[] = []): boolean =>
        points.some((one) => pointKey(one) === pointKey(entry.point));
      const leads = leading.filter(({ passed, unharmed }) => has(passed) && !has(unharmed)).map(({ fault }) => fault);
      const others = leads.filter((lead) => lead !== entry.planned);
      const ways = [entry.planned, ...(entry.idle ? [] : shuffled(randomFrom(seed), others))];
      entry.behind = ways[round % ways.length];
      entry.schedule = scheduleFor(seed, entry);
      return entry.schedule;
    });
  }

  /** Two trials in one run, each pair once, in an order that follows from the seed; two on the same target would undo each other. */
  *pairs(seed: number): Generator<Schedule, void> {
    const random = randomFrom(seed);
    const faults = this.#entries.flatMap(({ fault, planned }) => (planned ? [] : [fault]));
    const all = faults.flatMap((a, i) => faults.slice(i + 1).flatMap((b) => (a.target === b.target ? [] : [[a, b]])));
    for (const pair of shuffled(random, all)) yield { seed: seedAt(seed, 0), faults: pair };
  }

  /** What was tried at a place, by its number in what is {@link result}. */
  scheduleOf(point: number, name: PublishedCaseName): Schedule | undefined {
    return this.#tried()[point]?.find(({ caseId }) => publishedNames[caseId] === name)?.schedule;
  }

  /** What is told of it; nothing where no place was tried. */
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

  /** Returns those that are new. */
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

  /** What was planned at each place. */
  #tried(): readonly (readonly [Entry, ...Entry[]])[] {
    const byPoint = Map.groupBy(this.#entries, ({ point }) => point);
    return [...this.#points.values()].flatMap((point) => {
      const [first, ...others] = byPoint.get(point) ?? [];
      return first ? [[first, ...others] as const] : [];
    });
  }
}

/** Whether it was played, and says nothing of the code yet. */
function isOpen({ end, idle = false }: Entry): boolean {
  return idle || end?.outcome === 'unreached' || end?.outcome === 'unknown';
}

/** The same work in all of them, so that they differ by their faults. */
function scheduleFor(seed: number, { point, behind, fault }: Pick<Entry, 'point' | 'behind' | 'fault'>): Schedule {
  const forgetting = cacheFlushesFor(behind?.from.at ? [behind.from.at, point] : [point]);
  return { seed: seedAt(seed, 0), faults: [...forgetting, ...(behind ? [behind] : []), fault] };
}

/** No trial restarts a server: that was done before the run, to make it forget. */
function beforeFirstFault(events: readonly HistoryEvent[]): readonly HistoryEvent[] {
  const first = events.findIndex(
    (event) => isDisruptive(event) && !(event.type === 'fault' && event.fault === 'restart'),
  );
  return first < 0 ? events : events.slice(0, first);
}

/** @param faults the last is the trial's own */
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
