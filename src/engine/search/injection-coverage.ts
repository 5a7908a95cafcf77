/** Plans the fault cases at every injection point, and tracks their outcomes. */
import { faultCases } from '../../common/faults/faults.ts';
import type { PublishedCaseName } from '../../common/faults/published-faults.ts';
import type { PointResult } from '../../common/protocol/injection-results.ts';
import type { SearchResult } from '../../common/protocol/search-result.ts';
import { describeFault } from './descriptions.ts';
import { type FaultCasePlan, type Injection, injectionsAt, laterVisits } from './fault-case-plan.ts';
import type { PlannedFault, Schedule } from './fault-schedule.ts';
import {
  crashesAfter,
  novelRuns,
  otherErrors,
  outagesAfter,
  outagesAfterTakeover,
  outagesDuringRetries,
  pausesAfterErrors,
  type Tested,
} from './guided-faults.ts';
import { type InjectionPoint, pointKey } from './injection-points.ts';
import { randomFrom, seedAt, shuffled } from './random.ts';
import { type CaseOutcome, type ObservedRun, outcomeOf, type Trace, traceOf } from './run-trace.ts';
import { cacheFlushesAt, cacheFlushesFor, hitUnknownScript, isCacheFlush } from './script-cache.ts';
import type { Script } from './workload/script.ts';
import { situationFaults } from './workload/situation-runs.ts';
import type { Workload } from './workload/workload.ts';

/**
 * The maximum number of retries for a fault case. `unreached` applies if no fault has reached the injection point yet,
 * and `other` applies to the remaining unreached or inconclusive cases.
 */
const retries = { unreached: 5, other: 2 } as const;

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
  end?: CaseOutcome;
  trace?: Trace;
  retried?: number;
  inconclusiveRuns?: number;
}

type Row = [Entry, ...Entry[]];
type RunOrder = <T extends Injection>(injections: readonly T[]) => readonly T[];

export class InjectionCoverage {
  readonly #cases: FaultCasePlan;
  readonly #workload: Workload | undefined;
  /** Injection points by key. The points found in the fault-free run come first, in execution order. */
  readonly #points = new Map<string, InjectionPoint>();
  readonly #entries: Entry[] = [];
  /** The runs without faults, starting with the base script. */
  readonly #faultFree: { readonly script: Script | undefined; readonly trace: Trace }[] = [];
  /** The faults that each situation's script made possible, by script ID. */
  readonly #inSituations = new Map<string, readonly Injection[]>();

  constructor(trials: FaultCasePlan = { visited: [], each: [] }, workload?: Workload) {
    this.#cases = trials;
    this.#workload = workload;
  }

  /** The injection points of the fault-free run. */
  get usualPoints(): readonly InjectionPoint[] {
    return this.#faultFree[0]?.trace.points ?? [];
  }

  /** Records a run's outcome. The first run, which has no faults, discovers the injection points. */
  record(schedule: Schedule, run: ObservedRun): void {
    const { visited } = this.#cases;
    const { faults, order, scenario, script } = schedule;
    const entry = this.#entries.find((one) => one.schedule === schedule);
    if (entry && (!entry.end || isOpen(entry))) {
      entry.end = outcomeOf(faults, run);
      if (entry.end.outcome === 'unknown') entry.inconclusiveRuns = (entry.inconclusiveRuns ?? 0) + 1;
      entry.idle =
        entry.end.outcome === 'holds' && !faults.some(isCacheFlush) && hitUnknownScript(entry.point, run.events);
      entry.trace = traceOf({ ...run, window: undefined }, visited, entry.fault.from.at);
    }
    if (this.#workload && script?.situation && faults.length === 0)
      this.#inSituations.set(script.id, situationFaults(this.#workload, script, run, this.#cases));
    if (!faults.every(isCacheFlush) || order || scenario || script?.id === 'random') return;
    const trace = traceOf(run, visited);
    if (script || faults.length > 0 || this.#points.size > 0) this.#faultFree.push({ script, trace });
    else {
      this.#faultFree.unshift({ script, trace });
      this.#learn(trace.points);
    }
  }

  /**
   * Returns one schedule per fault case for each injection point found in the fault-free run. If the code depends on
   * the Redis script cache, also returns a schedule that starts with an empty cache.
   * @param order Sorts the runs. It does not affect the order of the results.
   */
  schedules(seed: number, order?: RunOrder): readonly Schedule[] {
    const points = [...this.#points.values()];
    const faults = cacheFlushesAt(points);
    const cacheFlushes = faults.length > 0 ? [{ seed: seedAt(seed, 0), faults }] : [];
    return [
      ...cacheFlushes,
      ...this.#plan(seed, [...injectionsAt(points, this.#cases), ...laterVisits(points, this.#cases)], order),
    ];
  }

  /**
   * Returns a planning function for each round after the initial {@link schedules} round. Record each round's results
   * before calling the next function.
   */
  followUps(seed: number): readonly (() => readonly Schedule[])[] {
    const inSituations = (): Injection[] =>
      [...this.#inSituations.keys()].sort().flatMap((id) => this.#inSituations.get(id) ?? []);
    return [
      () =>
        this.#plan(seed, [...inSituations(), ...this.#missed(), ...this.#secondFaults(), ...this.#inOtherScripts()]),
      () => [...this.#again(seed, 0), ...this.#plan(seed, this.#afterRepeatedErrors())],
      ...Array.from({ length: retries.unreached - 1 }, (_, round) => () => this.#again(seed, round + 1)),
      ...Array.from({ length: retries.other }, () => () => this.#inconclusive()),
    ];
  }

  /** Retries the cases that became inconclusive only after earlier retries had been spent on reaching their points. */
  #inconclusive(): readonly Schedule[] {
    return this.#entries
      .filter(({ end, inconclusiveRuns = 0 }) => end?.outcome === 'unknown' && inconclusiveRuns <= retries.other)
      .map(({ schedule }) => schedule);
  }

  /** Returns a crash that interrupts more than `size` requests, so that recovery needs more than one batch. */
  crashBeyond(size: number): readonly Schedule[] {
    const crashes = this.#entries.filter(
      ({ fault, behind, script }) => !behind && !script && (fault.crowd ?? size) < size,
    );
    const entry = crashes[Math.min(1, crashes.length - 1)];
    return entry ? [{ ...entry.schedule, faults: [{ ...entry.fault, crowd: size }] }] : [];
  }

  /** The single faults during which other requests arrive. */
  get pauses(): PlannedFault[] {
    return this.#entries.flatMap(({ fault, planned }) =>
      !planned && fault.meanwhile?.includes('others') ? fault : [],
    );
  }

  /** Returns whether two schedules test the same injection point or the same fault case. */
  areRelated(a: Schedule, b: Schedule): boolean {
    const [one, other] = [a, b].map((schedule) => this.#entries.find((entry) => entry.schedule === schedule));
    return one !== undefined && (one.point === other?.point || one.caseId === other?.caseId);
  }

  /** Plans fault cases for the points that the base script reached only in later runs, without the help of a fault. */
  #missed(): readonly Injection[] {
    const known = [...this.#points.values()];
    const late = this.#learn([
      ...this.#faultFree.flatMap(({ script, trace }) => (script ? [] : trace.points)),
      ...this.#entries.flatMap(({ script, trace }) => (script ? [] : this.#underTest(trace?.beforeFault ?? []))),
    ]);
    // Clock skew applies only to a process's first injection point, which `injectionsAt` determines from the list it
    // receives. Pass the full list, then filter the result to the new injection points.
    return injectionsAt([...known, ...late], this.#cases).filter(({ point }) => late.includes(point));
  }

  /**
   * Plans every fault case at the points that the code reaches only after a fault, such as retries and recovery, and
   * the runs that coverage suggests. Crashes are the preferred first fault, because a process that survives can finish
   * the work that recovery drops.
   */
  #secondFaults(): readonly Injection[] {
    const tested = this.#passed();
    const rank = ({ caseId, fault, point }: Tested): number => {
      if (caseId !== 'kill') return fault.meanwhile ? 3 : 2;
      return point.during === this.#cases.recovered && point.side === 'after' ? 0 : 1;
    };
    const recovery = tested
      .toSorted((a, b) => rank(a) - rank(b))
      .flatMap(({ fault, script, trace }) => this.#atNewPoints(trace, { behind: fault, script }));
    const outages = outagesAfter(tested, [...new Set(recovery.map(({ point }) => point))], this.#cases);
    const takeovers = outagesAfterTakeover(tested, this.#cases);
    const guided = [...takeovers, ...crashesAfter(tested, this.#usualBranches(), this.#cases), ...outages].filter(
      (one) => !recovery.some(({ point, behind }) => behind === one.behind && pointKey(point) === pointKey(one.point)),
    );
    const errors = otherErrors(tested, this.#usualBranches(), this.#cases);
    return [
      ...guided,
      ...outagesDuringRetries(tested, this.#cases),
      ...pausesAfterErrors(tested, this.#cases),
      ...new Map(errors.map((one) => [`${pointKey(one.point)} ${one.caseId}`, one])).values(),
      ...recovery,
    ];
  }

  /** Plans crashes in the code that runs when its retries are used up but the server is still reachable. */
  #afterRepeatedErrors(): readonly Injection[] {
    const exhausted = this.#passed().filter(({ caseId }) => caseId === 'reject:repeatedly');
    return crashesAfter(exhausted, this.#usualBranches(), this.#cases);
  }

  #inOtherScripts(): readonly Injection[] {
    return this.#faultFree.flatMap(({ script, trace }) =>
      script?.lockstep || script?.faultFree ? [] : this.#atNewPoints(trace, { script }),
    );
  }

  #atNewPoints({ points }: Trace, context: Pick<Injection, 'behind' | 'script'>): readonly Injection[] {
    const each = this.#cases.each.filter(({ id }) => !faultCases[id].wholeRun);
    const found = injectionsAt(this.#learn(this.#underTest(points)), { ...this.#cases, each });
    return found.map((one) => ({ ...one, ...context }));
  }

  #underTest(points: readonly InjectionPoint[]): readonly InjectionPoint[] {
    return points.filter((point) =>
      this.#cases.visited.some(({ process, caller }) => process === point.process && !caller),
    );
  }

  /** The single faults that passed. */
  #passed(): readonly Tested[] {
    return this.#entries.filter((one): one is Entry & Tested => !one.behind && one.end?.outcome === 'holds');
  }

  #usualBranches(): ReadonlySet<string> {
    return this.#faultFree[0]?.trace.branches ?? new Set();
  }

  /**
   * Plans retries for fault cases that did not reach their injection point, which often happens because of timing. The
   * first retry uses the original plan. Later retries also try other faults that are known to lead to the same
   * injection point. If a run was inconclusive (for example, because the machine was busy), its schedule is retried
   * unchanged.
   */
  #again(seed: number, round: number): readonly Schedule[] {
    const open = this.#rows().flatMap((row) => {
      // One case is enough to find out whether a point can be reached at all.
      if (row.every(({ end }) => end?.outcome === 'unreached'))
        return round > 0 && (row[0].fault.follows || row[0].visit) ? [] : [row[0]];
      return row.filter((entry) => isOpen(entry) && (entry.retried ?? 0) < retries.other);
    });
    return open.map((entry) => {
      entry.retried = (entry.retried ?? 0) + 1;
      if (entry.end?.outcome === 'unknown' || entry.fault.follows) return entry.schedule;
      const has = (points: readonly InjectionPoint[]): boolean =>
        points.some((one) => pointKey(one) === pointKey(entry.point));
      const others = this.#passed()
        .filter(({ script }) => script?.id === entry.script?.id)
        .filter(({ fault, trace }) => fault !== entry.planned && has(trace.points) && !has(trace.beforeFault))
        .map(({ fault }) => fault);
      const ways = [entry.planned, ...(entry.idle ? [] : shuffled(randomFrom(seed), others))];
      entry.behind = ways[(entry.retried - 1) % ways.length];
      entry.schedule = scheduleFor(seed, entry);
      return entry.schedule;
    });
  }

  /**
   * Yields each pair of fault cases once, in an order determined by the seed. Pairs of faults that reached new branches
   * come first. A pair is skipped if both faults have the same target, because the faults would cancel each other out.
   */
  *pairs(seed: number): Generator<Schedule, void> {
    const novel = new Set([...novelRuns(this.#passed(), this.#usualBranches())].map(({ fault }) => fault));
    const score = (pair: readonly PlannedFault[]): number => pair.filter((fault) => novel.has(fault)).length;
    const faults = this.#entries.flatMap(({ fault, planned }) => (planned ? [] : [fault]));
    const all = faults.flatMap((a, i) => faults.slice(i + 1).flatMap((b) => (a.target === b.target ? [] : [[a, b]])));
    for (const pair of shuffled(randomFrom(seed), all).sort((a, b) => score(b) - score(a)))
      yield { seed: seedAt(seed, 0), faults: pair };
  }

  /** Returns the schedule for a fault case. `point` is the injection point's index in {@link result}. */
  scheduleOf(point: number, name: PublishedCaseName): Schedule | undefined {
    const named = this.#rows()[point]?.filter(({ caseId }) => faultCases[caseId].name === name) ?? [];
    return (named.find(({ end }) => end?.outcome === 'broke') ?? named[0])?.schedule;
  }

  /** The coverage to include in the search result. Empty if no fault cases were planned. */
  get result(): Pick<SearchResult, 'places'> {
    const rows = this.#rows();
    const inAnyOperation = (point: InjectionPoint): string => pointKey({ ...point, during: '' });
    const reached = rows.flat().filter(({ end }) => end && end.outcome !== 'unreached');
    const tested = new Set(reached.map(({ point }) => inAnyOperation(point)));
    const points = rows.map((entries): PointResult => {
      const [{ point, fault, visit }] = entries;
      const injected = entries.filter(({ end }) => end && end.outcome !== 'unreached');
      const ways = injected.length > 0 ? injected.map(({ behind }) => behind) : entries.map(({ planned }) => planned);
      const behind = ways.includes(undefined) ? cacheFlushesFor([point])[0] : ways[0];
      const { process, during, side, command, line } = point;
      const trials = entries.map(({ caseId, end }): PointResult['trials'][number] => ({
        name: faultCases[caseId].name,
        outcome: 'untried',
        ...end,
      }));
      // A program's background command is attributed to the latest operation, which can differ between runs.
      const hasMoved = point.background && line && tested.has(inAnyOperation(point));
      // An unlocated point can be a command whose line was missing in only one run.
      const isUsual = this.usualPoints.includes(point) && !point.unlocated && !hasMoved;
      const incidental = injected.length === 0 && (fault.follows || visit !== undefined || !isUsual);
      const more = {
        ...(line && { line }),
        ...(visit && { visit }),
        ...(behind && { behind: describeFault(behind) }),
        ...(incidental && { incidental }),
      };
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

  #plan(seed: number, attempts: readonly Injection[], order: RunOrder = (all) => all): readonly Schedule[] {
    const entries = attempts.map((one) => ({ ...one, planned: one.behind, schedule: scheduleFor(seed, one) }));
    this.#entries.push(...entries);
    return order(entries).map(({ schedule }) => schedule);
  }

  /** Returns the planned cases, grouped by injection point and first fault. */
  #rows(): readonly Row[] {
    const byPoint = Map.groupBy(this.#entries, ({ point }) => pointKey(point));
    const rows = [...new Set([...this.#points.keys(), ...byPoint.keys()])].flatMap((key) => [
      ...Map.groupBy(byPoint.get(key) ?? [], ({ planned, visit }) => visit ?? planned).values(),
    ]) as Row[];
    return rows.sort(([a], [b]) => Number(Boolean(a.planned)) - Number(Boolean(b.planned)));
  }
}

/** Returns whether a fault case was attempted but did not produce a conclusive result. */
function isOpen({ end, idle = false }: Entry): boolean {
  return idle || end?.outcome === 'unreached' || end?.outcome === 'unknown';
}

/** Builds a case's schedule. All cases use the same seed, so their runs differ only in their faults. */
function scheduleFor(seed: number, { point, behind, fault, script }: Omit<Injection, 'caseId'>): Schedule {
  const cacheFlushes = cacheFlushesFor(behind?.from.at ? [behind.from.at, point] : [point]);
  const faults = [...cacheFlushes, ...(behind ? [behind] : []), fault];
  return { seed: seedAt(seed, 0), faults, ...(script && { script }) };
}
