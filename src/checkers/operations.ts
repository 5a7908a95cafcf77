/** Reading a history by operation instead of by event. */
import type { Completion, HistoryEvent, Invoke, ServerState, SourceLine } from '../protocol/history.ts';

export interface Operation {
  readonly invoke: Invoke;
  /** undefined: it was never heard of again. */
  readonly completion: Completion | undefined;
}

export type Operations = ReadonlyMap<number, Operation>;

/** All operations of a history by their `op`, in the order of their beginning. */
export function operationsOf(events: readonly HistoryEvent[]): Operations {
  const operations = new Map<number, { invoke: Invoke; completion: Completion | undefined }>();
  for (const event of events) {
    if (event.type === 'invoke') operations.set(event.op, { invoke: event, completion: undefined });
    else if (event.type === 'ok' || event.type === 'fail' || event.type === 'info') {
      const operation = operations.get(event.op);
      if (operation !== undefined) operation.completion = event;
    }
  }
  return operations;
}

/** The latest time (ns) at which an operation can have taken effect: a request without an answer may still be under way. */
export function latestEffect({ completion }: Operation): number {
  return completion === undefined || completion.type === 'info' ? Number.POSITIVE_INFINITY : completion.time;
}

/** Whether an operation certainly changed nothing: it failed, or was answered with nothing done (nil, 0, false). */
export function wasRefused({ invoke, completion }: Operation): boolean {
  if (completion?.type === 'fail') return true;
  // ZooKeeper has nothing to reply to a delete that was done.
  if (invoke.operation.endsWith('.delete')) return false;
  return completion?.type === 'ok' && [null, 0, false].includes(completion.value as null);
}

/** Whether a command of this name can give a key a value. */
export function isWrite(operation: string): boolean {
  return /\.(set|setnx|setex|psetex|getset|eval|evalsha|fcall)$/.test(operation);
}

/** The line of an operation, or of the nearest operation around it that has one. */
export function lineOf(operations: Operations, op: number): SourceLine | undefined {
  // The parents in a damaged history can form a cycle.
  let steps = operations.size;
  for (let at = operations.get(op); at !== undefined && steps-- > 0; at = parentOf(operations, at)) {
    const line = at.invoke.line ?? at.completion?.line;
    if (line !== undefined) return line;
  }
  return undefined;
}

/** Caches an index for each map of operations. The index is rebuilt if the caller has added operations since. */
export function cachedIndex<T>(build: (operations: Operations) => T): (operations: Operations) => T {
  const cache = new WeakMap<Operations, { readonly size: number; readonly index: T }>();
  return (operations) => {
    const known = cache.get(operations);
    if (known?.size === operations.size) return known.index;
    const index = build(operations);
    cache.set(operations, { size: operations.size, index });
    return index;
  };
}

const byParent = cachedIndex((operations) => Map.groupBy(operations.values(), ({ invoke }) => invoke.parent));

/** The operations that `op` issued, in order of invocation. For undefined, the top-level operations. */
export function childrenOf(operations: Operations, op: number | undefined): readonly Operation[] {
  return byParent(operations).get(op) ?? [];
}

/** The `op` of the last command that an operation issued; its own where it issued none. */
export function lastCommandOf(operations: Operations, op: number): number {
  return childrenOf(operations, op).at(-1)?.invoke.op ?? op;
}

/** The operation that issued this one. */
export function parentOf(operations: Operations, { invoke }: Operation): Operation | undefined {
  return invoke.parent === undefined ? undefined : operations.get(invoke.parent);
}

/** The key an operation is about: a command without one is about its parent's, as is one whose key only has more before it. */
export function keyOf(operations: Operations, operation: Operation): string | undefined {
  const { key } = operation.invoke;
  const asked = parentOf(operations, operation)?.invoke.key;
  return key === undefined || (asked && key.endsWith(asked)) ? asked : key;
}

/** What servers said of a key, in order. */
export function statesOf(events: readonly HistoryEvent[], key: string): ServerState[] {
  return events.filter((event) => event.type === 'state' && event.key === key) as ServerState[];
}

/** Whether `process` was frozen at `time` (ns), by the faults of the history. */
export function wasFrozen(events: readonly HistoryEvent[], process: string, time: number): boolean {
  let frozen = false;
  for (const event of events) {
    if (event.time > time) break;
    if (event.type === 'fault' && event.fault === 'freeze' && event.target === process)
      frozen = event.phase === 'begin';
  }
  return frozen;
}

/** Whether what an operation was asked for names a prepared transaction; one of XA has two parts: 'order-1,accounts'. */
export function names({ invoke }: Operation, prepared: string): boolean {
  const words = JSON.stringify(invoke.value ?? '');
  return prepared.split(',').every((part) => words.includes(part));
}
