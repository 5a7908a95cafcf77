/** Whose a value is that nobody had sent: a script has made it, and only the reply tells its client. */

import type { HistoryEvent, ServerState } from '../../../protocol/history.ts';
import { memoized } from '../../core/interval-index.ts';
import { isUnanswered, isWrite, keyOf, type Operation, operationsOf, wasRefused } from '../../core/operations.ts';

/** The history, with each value of `key` that names nobody given to the one process whose command can have made it. */
export function withInferredOwners(events: readonly HistoryEvent[], key: string): readonly HistoryEvent[] {
  const isNameless = (event: HistoryEvent): event is ServerState =>
    event.type === 'state' && event.key === key && event.value !== null && event.owner === null;
  if (!events.some(isNameless)) return events;
  const operations = operationsOf(events);
  const writes = [...operations.values()].filter(
    (operation) =>
      isWrite(operation.invoke.operation) && keyOf(operations, operation) === key && !wasRefused(operation),
  );
  const answered = writes.filter(({ completion }) => completion?.type === 'ok');
  const byReply = Map.groupBy(answered, ({ completion }) => String(completion?.value));
  const firstWritesOf = memoized((value: string) => firstWrites(byReply.get(value) ?? []));
  const unheard = firstWrites(writes.filter(isUnanswered));
  return events.map((event) =>
    isNameless(event) ? { ...event, owner: inferOwner(event, firstWritesOf(event.value ?? ''), unheard) } : event,
  );
}

/** The time of each process's first write. */
type FirstWrites = ReadonlyMap<string, number>;

function firstWrites(writes: readonly Operation[]): FirstWrites {
  const first = new Map<string, number>();
  for (const { invoke } of writes)
    first.set(invoke.process, Math.min(invoke.time, first.get(invoke.process) ?? invoke.time));
  return first;
}

function inferOwner({ time }: ServerState, told: FirstWrites, unheard: FirstWrites): string | null {
  const writers = (first: FirstWrites): string[] =>
    [...first].flatMap(([process, at]) => (at <= time ? [process] : []));
  const certain = writers(told);
  const [maker, another] = certain.length > 0 ? certain : writers(unheard);
  return maker !== undefined && another === undefined ? maker : null;
}
