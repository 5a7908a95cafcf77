/** Queries on a run's operations. */
import { hasTrait, isWritingScript } from '../commands/traits.ts';
import type { Completion, HistoryEvent, Invoke, Life, ServerState, SourceLine } from '../protocol/history.ts';
import type { Operation, Operations, RunOperation } from './model-types.ts';
import { modelOf, runModelOf } from './run-model.ts';

export type { Operation, Operations };
export type Completed = Operation & { readonly completion: Completion };

/** Returns all operations in a history, keyed by `op`, in order of invocation. */
export function operationsOf(events: readonly HistoryEvent[]): Operations {
  return runModelOf(events).operations;
}

/** Returns an operation's completion time, or Infinity if it is pending. */
export const endOf = ({ completion }: Operation): number => completion?.time ?? Number.POSITIVE_INFINITY;

/** Returns whether an operation is a call to another process. */
export const isCall = ({ invoke }: Operation): boolean => invoke.operation.startsWith('call ');

/** Returns the successful `acquire` calls for `key`, in order of completion. */
export function successfulAcquires(operations: Operations, key: string): (RunOperation & Completed)[] {
  return modelOf(operations)
    .named('acquire', key)
    .filter((operation): operation is RunOperation & Completed => operation.completion?.type === 'ok')
    .sort((a, b) => a.completion.time - b.completion.time);
}

/** Returns whether the response was lost or is still outstanding. */
export function isUnanswered({ completion }: Operation): boolean {
  return completion === undefined || completion.type === 'info';
}

/**
 * Returns the latest time (ns) at which an operation could have taken effect. This is Infinity for a request without a
 * response, because the request may still be in flight.
 */
export function latestEffect({ completion }: Operation): number {
  return completion === undefined || completion.type === 'info' ? Number.POSITIVE_INFINITY : completion.time;
}

/** Returns whether an operation definitely had no effect because it failed or returned nil, 0 or false. */
export function wasRefused({ invoke, completion }: Operation): boolean {
  if (completion?.type === 'fail') return true;
  // ZooKeeper returns no value for a successful delete.
  if (invoke.operation.endsWith('.delete')) return false;
  return completion?.type === 'ok' && [null, 0, false].includes(completion.value as null);
}

/** Returns whether the named command can set a key's value. */
export function isWrite(operation: string): boolean {
  return hasTrait(operation, 'sets') || isWritingScript(operation);
}

/** Returns an operation's source line. If no line was recorded, searches the chain of parent operations. */
export function lineOf(operations: Operations, op: number): SourceLine | undefined {
  // Limit the number of steps, because parent references in a corrupted history can form a cycle.
  let steps = operations.size;
  for (let at = operations.get(op); at !== undefined && steps-- > 0; at = parentOf(operations, at)) {
    const line = at.invoke.line ?? at.completion?.line;
    if (line !== undefined) return line;
  }
  return undefined;
}

/** Returns the operations that `op` issued, in order, or the top-level operations if `op` is undefined. */
export function childrenOf(operations: Operations, op: number | undefined): readonly Operation[] {
  return op === undefined ? modelOf(operations).requests : modelOf(operations).childrenOf(op);
}

/** Returns the ID of an operation's last command. If the operation sent no commands, returns the operation's ID. */
export function lastCommandOf(operations: Operations, op: number): number {
  return childrenOf(operations, op).at(-1)?.invoke.op ?? op;
}

/** Returns the operation that issued the given operation. */
export function parentOf(operations: Operations, { invoke }: Operation): Operation | undefined {
  return invoke.parent === undefined ? undefined : operations.get(invoke.parent);
}

/**
 * Returns an operation's key. For a command, returns the parent operation's key if the command has no key or uses a
 * prefixed form of the parent's key.
 */
export function keyOf(operations: Operations, operation: Operation): string | undefined {
  const { key } = operation.invoke;
  const parentKey = parentOf(operations, operation)?.invoke.key;
  return key === undefined || (parentKey && key.endsWith(parentKey)) ? parentKey : key;
}

/**
 * Allowed delay between a client seeing a change and the observer reporting it, in ns. The delay arises because the
 * observer uses a separate connection.
 */
export const observerLag = 250e6;

/** Returns the observed server states of a key, in order. */
export function statesOf(events: readonly HistoryEvent[], key: string): ServerState[] {
  return events.filter((event) => event.type === 'state' && event.key === key) as ServerState[];
}

/** Finds the process's first exit event at or after the given invocation. */
export function exitAfter(events: readonly HistoryEvent[], invoke: Invoke): Life | undefined {
  return runModelOf(events).exitAfter(invoke);
}

/** Returns whether a freeze fault was active on `process` at `time` (ns). */
export function wasFrozen(events: readonly HistoryEvent[], process: string, time: number): boolean {
  return runModelOf(events).faults.some(
    ({ kind, target, from, to }) => kind === 'freeze' && target === process && from <= time && time < to,
  );
}

/** Returns whether an operation's arguments name a prepared transaction. XA IDs have two parts: 'order-1,accounts'. */
export function mentionsTransaction({ invoke }: Operation, prepared: string): boolean {
  const args = JSON.stringify(invoke.value ?? '');
  return prepared.split(',').every((part) => args.includes(part));
}

export const succeeded = ({ completion }: Operation): boolean => completion?.type === 'ok';

/** Caches one index per run model, list of events or map of operations. The index is rebuilt if its source has grown. */
export function cachedIndex<T, Source extends { size: number } | { length: number } = Operations>(
  build: (source: Source) => T,
): (source: Source) => T {
  const cache = new WeakMap<Source, { readonly size: number; readonly index: T }>();
  return (source) => {
    const size = 'size' in source ? source.size : source.length;
    const known = cache.get(source);
    if (known?.size === size) return known.index;
    const index = build(source);
    cache.set(source, { size, index });
    return index;
  };
}

/** Returns whether a ZooKeeper command sets a watch. The history records the watcher argument as 'watch'. */
export function setsWatch({ invoke }: Operation): boolean {
  return Array.isArray(invoke.value) && invoke.value.includes('watch');
}
