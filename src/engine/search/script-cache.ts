/**
 * Redis caches scripts until it restarts, so the cache persists across runs. Code that calls a script by hash behaves
 * differently depending on whether the script is cached. The fault search controls the cache so that earlier runs
 * cannot affect this behavior.
 */

import type { HistoryEvent } from '../../common/protocol/history.ts';
import { isCallByHash, isUnknownScript } from '../../common/run-model/command-classification.ts';
import { runModelOf } from '../../common/run-model/run-model.ts';
import type { PlannedFault } from './fault-schedule.ts';
import { type InjectionPoint, isCommandOf } from './injection-points.ts';

/**
 * Returns faults that empty the script cache by restarting Redis at the start of a run. These faults test how the code
 * behaves when its scripts are no longer cached.
 */
export function cacheFlushesAt(points: readonly InjectionPoint[]): readonly PlannedFault[] {
  return restartsOf(points.filter(({ operation }) => isCallByHash(operation)));
}

/** Returns faults that restart Redis if any of these injection points requires an empty script cache. */
export function cacheFlushesFor(points: readonly InjectionPoint[]): readonly PlannedFault[] {
  return restartsOf(points.filter(({ scriptUnknown }) => scriptUnknown));
}

export function isCacheFlush({ kind, from }: PlannedFault): boolean {
  return kind === 'restart' && from.when === 'start';
}

/**
 * Returns whether the command at this injection point called a script that was not cached yet. Such a call has no
 * effect.
 */
export function hitUnknownScript(point: InjectionPoint, events: readonly HistoryEvent[]): boolean {
  if (!isCallByHash(point.operation)) return false;
  const model = runModelOf(events);
  const hashOf = (op = -1): unknown => [model.operations.get(op)?.args].flat()[0];
  const call = model.commands.find(
    (one) => isCommandOf(point, one.invoke) && model.parentOf(one)?.name === point.during,
  );
  return events.some((event) => isUnknownScript(event) && hashOf(event.op) === hashOf(call?.op));
}

function restartsOf(points: readonly InjectionPoint[]): readonly PlannedFault[] {
  const callers = new Map(points.map(({ service, process }) => [service, process]));
  return [...callers].map(([target, process]) => ({
    kind: 'restart',
    target,
    from: { when: 'start', process, nth: 1 },
  }));
}
