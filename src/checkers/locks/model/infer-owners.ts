/** Infers the owner of a lock value that a server-side script generated, which appears in a response but no request. */

import type { HistoryEvent, ServerState } from '../../../protocol/history.ts';
import { memoized } from '../../core/interval-index.ts';
import { isUnanswered, isWrite, keyOf, type Operation, operationsOf, wasRefused } from '../../core/operations.ts';

/** Returns the history with each ownerless value of `key` assigned to the only process that could have written it. */
export function withInferredOwners(events: readonly HistoryEvent[], key: string): readonly HistoryEvent[] {
  const isOwnerless = (event: HistoryEvent): event is ServerState =>
    event.type === 'state' && event.key === key && event.value !== null && event.owner === null;
  if (!events.some(isOwnerless)) return events;
  const operations = operationsOf(events);
  const writes = [...operations.values()].filter(
    (operation) =>
      isWrite(operation.invoke.operation) && keyOf(operations, operation) === key && !wasRefused(operation),
  );
  const answered = writes.filter(({ completion }) => completion?.type === 'ok');
  const byReply = Map.groupBy(answered, ({ completion }) => String(completion?.value));
  const firstWritesOf = memoized((value: string) => firstWrites(byReply.get(value) ?? []));
  const unconfirmed = firstWrites(writes.filter(isUnanswered));
  return events.map((event) =>
    isOwnerless(event) ? { ...event, owner: inferOwner(event, firstWritesOf(event.value ?? ''), unconfirmed) } : event,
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

function inferOwner({ time }: ServerState, confirmed: FirstWrites, unconfirmed: FirstWrites): string | null {
  const writers = (first: FirstWrites): string[] =>
    [...first].flatMap(([process, at]) => (at <= time ? [process] : []));
  const certain = writers(confirmed);
  const [writer, another] = certain.length > 0 ? certain : writers(unconfirmed);
  return writer !== undefined && another === undefined ? writer : null;
}
