/** Questions about a run's operations and faults that several checkers ask. */

import type { Fault, HistoryEvent } from '../protocol/history.ts';
import type { Interval } from './fault-intervals.ts';
import { faultsByProcess } from './history-indexes.ts';
import { type GroupedIndex, IntervalIndex, indexByGroup } from './interval-index.ts';
import type { Operation, RunOperation } from './model-types.ts';
import { endOf, latestEffect, succeeded } from './operations.ts';
import type { RunModel } from './run-model.ts';
import { sqlOf } from './sql-commands.ts';

/** Indexes operations by the period in which they were in progress. */
export function indexOperations(operations: readonly RunOperation[]): IntervalIndex<RunOperation> {
  return new IntervalIndex(operations, ({ from }) => from, endOf);
}

/** Indexes each process's operations, by default by invocation time. */
export function indexByProcess<T extends Operation>(
  operations: readonly T[],
  startOf = ({ invoke }: T): number => invoke.time,
): GroupedIndex<string, T> {
  return indexByGroup(operations, ({ invoke }) => invoke.process, startOf);
}

export function mayTakeEffectIn({ from, to }: Interval, operation: Operation): boolean {
  return operation.invoke.time <= to && latestEffect(operation) >= from;
}

/** Returns whether an operation's arguments contain an ID. The ID may be inside a payload, where quotes are escaped. */
export function mentionsId({ invoke }: Operation, id: string): boolean {
  const args = JSON.stringify(invoke.value ?? '');
  return args.replaceAll('\\', '').includes(`"${id}"`);
}

/** Returns whether a command commits or rolls back a transaction. */
export const isResolution = (command: RunOperation): boolean =>
  ['commit', 'rollback'].includes(sqlOf(command)?.ends ?? '');

export const clientsOf = (run: RunModel): Set<string> =>
  new Set([...run.operations.values()].map((one) => one.process));

/** Indexes the faults of the given kinds that target a process, its links or any service. */
export function faultsAffecting(run: RunModel, ...kinds: readonly Fault['fault'][]): GroupedIndex<string, Interval> {
  return faultsByProcess(run.received.filter((event) => event.type !== 'fault' || kinds.includes(event.fault)));
}

/** Returns the fault that killed a process before it could finish an operation. */
export function crashDuring(run: RunModel, operation: Operation): Fault | undefined {
  if (succeeded(operation)) return undefined;
  const { process, time } = operation.invoke;
  return run.faultsOf('kill').find(({ target, from }) => target === process && time <= from && from <= endOf(operation))
    ?.begin;
}

/** Returns the process that an event pauses or resumes, if any. */
export function pausedProcess(event: HistoryEvent): string | undefined {
  if (event.type === 'fault' && event.fault === 'freeze') return event.target;
  return event.type === 'life' && (event.phase === 'paused' || event.phase === 'resumed') ? event.of : undefined;
}
