/**
 * Indexes shared by several checkers. Building an index scans the whole history, so do not build indexes inside loops.
 */

import type { Fault, HistoryEvent, ServerState } from '../protocol/history.ts';
import { faultIntervalsOf, type Interval } from './fault-intervals.ts';
import {
  type GroupedIndex,
  IntervalIndex,
  indexByGroup,
  indexByTime,
  indexIntervals,
  memoized,
} from './interval-index.ts';
import type { RunOperation } from './model-types.ts';
import { cachedIndex, type Operations, statesOf } from './operations.ts';
import { modelOf, runModelOf } from './run-model.ts';
import { startTime } from './sorted-lists.ts';

/** Caches one index per history. The index is rebuilt if events have been added to the history. */
export const cachedByHistory = <T>(build: (events: readonly HistoryEvent[]) => T): typeof build => cachedIndex(build);

export function indexStates(events: readonly HistoryEvent[], key: string): IntervalIndex<ServerState> {
  return new IntervalIndex(statesOf(events, key), ({ time }) => time);
}

export function statesByService(events: readonly HistoryEvent[], key: string): GroupedIndex<string, ServerState> {
  return indexByTime(statesOf(events, key), ({ service }) => service);
}

/**
 * Indexes each process's operations by invocation time. If `name` or `key` is given, only matching operations are
 * included.
 */
export function operationsByProcess(
  operations: Operations,
  name?: string,
  key?: string,
): GroupedIndex<string, RunOperation> {
  const model = modelOf(operations);
  const named = name === undefined ? [...model.operations.values()] : model.named(name);
  const selected = named.filter((operation) => key === undefined || operation.key === key);
  return indexByGroup(selected, ({ process }) => process, startTime);
}

export function faultsByProcess(events: readonly HistoryEvent[]): GroupedIndex<string, Interval> {
  return memoized((process) => indexIntervals(faultIntervalsOf(events, process)));
}

/** Finds the most recent fault that is active on `target` at `time`, and returns the fault's `begin` event. */
export type FaultAt = (target: string, time: number) => Fault | undefined;

export function activeFaults(events: readonly HistoryEvent[]): FaultAt {
  const byTarget = Map.groupBy(runModelOf(events).faults, ({ target }) => target);
  const on = memoized((target: string) => indexIntervals(byTarget.get(target) ?? []));
  return (target, time) => on(target).findLast({ from: time, to: time }, ({ to }) => to > time)?.begin;
}
