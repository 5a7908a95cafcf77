/** Summarizes what the code did in a run, for planning further runs. */

import type { HistoryEvent, Verdict } from '../../common/protocol/history.ts';
import type { PointResult } from '../../common/protocol/injection-results.ts';
import type { Interval } from '../../common/run-model/fault-intervals.ts';
import { runModelOf } from '../../common/run-model/run-model.ts';
import { serverErrorIn } from '../../common/servers/server-errors.ts';
import { isFailure } from '../../common/verdicts/scene-evidence.ts';
import type { PlannedFault } from './fault-schedule.ts';
import { commandsOf, findPoints, type InjectionPoint, type PointFilter, pointKey } from './injection-points.ts';

export interface ObservedRun {
  readonly verdict: Verdict;
  readonly events: readonly HistoryEvent[];
  readonly coverage?: { readonly branches: ReadonlySet<string> } | undefined;
  /** The period in which the script accepts faults at injection points. Default: the whole run. */
  readonly window?: Interval | undefined;
}

export interface Trace {
  readonly points: readonly InjectionPoint[];
  /** The injection points that the code reached before the first fault. */
  readonly beforeFault: readonly InjectionPoint[];
  /** The injection points that the interrupted operation reached after the fault, in order. */
  readonly afterFault: readonly InjectionPoint[];
  /**
   * The executed branches. For a program without branch coverage, each pair of consecutive commands in an operation
   * counts as a branch, and so does each kind of result.
   */
  readonly branches: ReadonlySet<string>;
}

export function traceOf(
  { events, coverage, window }: ObservedRun,
  filters: readonly PointFilter[],
  at?: InjectionPoint,
): Trace {
  const model = runModelOf(events);
  // A restart only empties the script cache at the start of a run.
  const first = events.findIndex((event) => event.type === 'fault' && !['restart', 'time-skip'].includes(event.fault));
  const operations = Map.groupBy(commandsOf(events, filters), ({ parent }) => parent);
  const interrupted = operations.get((at && pausesAt(events, at)[0]) ?? -1)?.map(({ point }) => point) ?? [];
  const faulted = interrupted.findIndex((point) => at && pointKey(point) === pointKey({ ...at, side: 'after' }));
  const paths = (): string[] =>
    [...operations].flatMap(([op, commands]) => {
      const keys = commands.map(({ point }) => pointKey({ ...point, process: '' }));
      const result = model.operations.get(op)?.completion;
      if (result?.type === 'ok') keys.push(JSON.stringify(result.value ?? null).replace(/\d+/g, ''));
      return keys.map((key, i) => `${keys[i - 1]} ${key}`);
    });
  return {
    points: findPoints(events, filters, window),
    beforeFault: findPoints(first < 0 ? events : events.slice(0, first), filters),
    afterFault: interrupted.slice(faulted + 1),
    branches: coverage?.branches ?? new Set(paths()),
  };
}

/** Returns the operations that paused at a crash point like this one. */
function pausesAt(events: readonly HistoryEvent[], { process, side, operation, service }: InjectionPoint): number[] {
  return runModelOf(events).faults.flatMap(({ target, at }) =>
    target === process && at?.side === side && at.operation === operation && at.service === service ? at.parent : [],
  );
}

export type CaseOutcome = Omit<PointResult['trials'][number], 'name'>;

/** @param faults The scheduled faults. The last one is the fault being tested. */
export function outcomeOf(faults: readonly PlannedFault[], { verdict, events }: ObservedRun): CaseOutcome {
  if (isFailure(verdict)) return { outcome: 'broke', sentence: verdict.sentence };
  if (verdict.outcome !== 'holds') return { outcome: 'unknown' };
  const last = faults.at(-1);
  if (!last) return { outcome: 'holds' };
  // Every fault at an injection point begins with a pause, so a 'stop' fault is not the only source of 'stop' events.
  const planned = faults.filter(({ kind, target, from }) =>
    last.kind === 'stop' ? from.at?.process === last.target : kind === last.kind && target === last.target,
  );
  const model = runModelOf(events);
  const injected = model.faults.filter(({ kind, target }) => kind === last.kind && target === last.target);
  const isReached = !last.from.at || last.kind !== 'stop' || pausesAt(events, last.from.at).length > 0;
  const isDelivered =
    !last.error || [...model.operations.values()].some((one) => serverErrorIn(one.error) === last.error);
  return { outcome: isReached && isDelivered && injected.length >= planned.length ? 'holds' : 'unreached' };
}
