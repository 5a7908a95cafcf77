/** Reading a history by operation instead of by event. */
import type { Completion, HistoryEvent, Invoke, Life, ServerState, SourceLine } from '../../protocol/history.ts';

export interface Operation {
  readonly invoke: Invoke;
  /** undefined: it was never heard of again. */
  readonly completion: Completion | undefined;
}

export type Completed = Operation & { readonly completion: Completion };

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

export function operationsNamed(operations: Operations, name: string, key: string): Operation[] {
  return [...operations.values()].filter(({ invoke }) => invoke.operation === name && invoke.key === key);
}

/** The acquires of `key` that reported success, in order of completion. */
export function successfulAcquires(operations: Operations, key: string): Completed[] {
  return operationsNamed(operations, 'acquire', key)
    .filter((operation): operation is Completed => operation.completion?.type === 'ok')
    .sort((a, b) => a.completion.time - b.completion.time);
}

/** Whether the response was lost or is still outstanding. */
export function isUnanswered({ completion }: Operation): boolean {
  return completion === undefined || completion.type === 'info';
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

/** An observer has its own connection, so it can report a change this much later than a client does, in ns. */
export const observerLag = 250e6;

/** What servers said of a key, in order. */
export function statesOf(events: readonly HistoryEvent[], key: string): ServerState[] {
  return events.filter((event) => event.type === 'state' && event.key === key) as ServerState[];
}

/** The first exit of an operation's process at or after its invocation. */
export function exitAfter(events: readonly HistoryEvent[], { process, time }: Invoke): Life | undefined {
  return events.find(
    (event): event is Life =>
      event.type === 'life' && event.of === process && event.phase === 'exit' && event.time >= time,
  );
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
export function mentionsTransaction({ invoke }: Operation, prepared: string): boolean {
  const words = JSON.stringify(invoke.value ?? '');
  return prepared.split(',').every((part) => words.includes(part));
}
