/**
 * Redis keeps scripts from run to run, until it restarts. Code that calls one by its hash so has two ways, and which of them a run
 * takes would depend on the runs before it.
 */
import { isCallByHash, isUnknownScript } from '../../protocol/command-classification.ts';
import type { HistoryEvent } from '../../protocol/history.ts';
import type { PlannedFault } from './fault-schedule.ts';
import { type InjectionPoint, isCommandOf } from './injection-points.ts';

/** The restarts, before anything is asked for, that show what the code does when its scripts are gone. */
export function cacheFlushesAt(points: readonly InjectionPoint[]): readonly PlannedFault[] {
  return restartsOf(points.filter(({ operation }) => isCallByHash(operation)));
}

/** The restarts without which the code would not come to these places. */
export function cacheFlushesFor(points: readonly InjectionPoint[]): readonly PlannedFault[] {
  return restartsOf(points.filter(({ scriptUnknown }) => scriptUnknown));
}

export function isCacheFlush({ kind, from }: PlannedFault): boolean {
  return kind === 'restart' && from.when === 'start';
}

/** Whether a fault at this place has struck a call that did nothing, since the server had yet to learn the script. */
export function hitUnknownScript(point: InjectionPoint, events: readonly HistoryEvent[]): boolean {
  if (!isCallByHash(point.operation)) return false;
  const calls = events.filter((event) => event.type === 'invoke');
  const hashOf = (op: number | undefined): unknown => [calls.find((call) => call.op === op)?.value].flat()[0];
  const during = (op: number | undefined): boolean => calls.find((call) => call.op === op)?.operation === point.during;
  const hash = hashOf(calls.find((call) => isCommandOf(point, call) && during(call.parent))?.op);
  return events.some((event) => isUnknownScript(event) && hashOf(event.op) === hash);
}

function restartsOf(points: readonly InjectionPoint[]): readonly PlannedFault[] {
  const askers = new Map(points.map(({ service, process }) => [service, process]));
  return [...askers].map(([target, process]) => ({
    kind: 'restart',
    target,
    from: { when: 'start', process, nth: 1 },
  }));
}
