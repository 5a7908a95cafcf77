/** Derives row changes from observed server states and traces each change to a command. */

import type { HistoryEvent, ServerState } from '../protocol/history.ts';
import { indexByGroup, memoized } from './interval-index.ts';
import { cachedIndex, latestEffect, type Operation, type Operations, observerLag } from './operations.ts';

/** A row that was inserted, updated or deleted. */
export interface Change {
  readonly state: ServerState;
  /** The previous value, or null if the row did not exist. */
  readonly before: string | null;
}

/**
 * Returns all changes in the order that the servers reported them. For a polled row, the change is the first sample
 * with a different value. States reported before the first invocation are initial data, not changes.
 */
export function changesOf(events: readonly HistoryEvent[]): Change[] {
  const changes: Change[] = [];
  const known = new Map<string, string | null>();
  let begun = false;
  for (const event of events) {
    if (event.type === 'invoke') begun = true;
    if (event.type !== 'state') continue;
    const id = rowId(event);
    const before = known.get(id) ?? null;
    known.set(id, event.value);
    if (!begun || before === event.value) continue;
    changes.push({ state: event, before });
  }
  return changes;
}

/** Returns the final state of each key that exists at the end of the run, ordered by last change. */
export function lastStates(events: readonly HistoryEvent[]): ServerState[] {
  const last = new Map<string, ServerState>();
  for (const event of events) {
    if (event.type !== 'state') continue;
    const id = rowId(event);
    // Skip repeated reports of the same value, so that keys stay ordered by their last actual change.
    if (last.get(id)?.value === event.value) continue;
    last.delete(id);
    if (event.value !== null) last.set(id, event);
  }
  return [...last.values()];
}

/** Qualifies a key with its service, because different databases may use the same row key. */
export function rowId({ service, key }: Pick<ServerState, 'service' | 'key'>): string {
  return `${service} ${key}`;
}

/**
 * An index of the commands that could have written to each table. Commands are grouped by process and service. Each
 * command's interval covers the time when it could have taken effect.
 */
const writesByTable = cachedIndex((operations) =>
  memoized((table: string) =>
    indexByGroup(
      [...operations.values()].filter((command) => canWrite(command, table)),
      ({ invoke }) => JSON.stringify([invoke.process, invoke.service]),
      ({ invoke }) => invoke.time,
      latestEffect,
    ),
  ),
);

/**
 * Returns the command that changed a row. The candidates are the writer's earlier commands that could have modified the
 * table. The last candidate that mentions the row is preferred. If no candidate mentions the row, the last candidate is
 * used. Returns undefined if the writer is unknown or there are no candidates.
 */
export function commandOf(
  operations: Operations,
  { service, key, by, time, since }: ServerState,
): Operation | undefined {
  const made = since ?? time;
  const [table = '', id = ''] = key.split('/');
  const writes = writesByTable(operations)(table)(JSON.stringify([by, service]));
  const possible = { from: made - observerLag, to: made };
  return (
    writes.findLast(possible, ({ invoke }) => JSON.stringify(invoke.value).includes(id)) ?? writes.findLast(possible)
  );
}

/**
 * Returns the operation that changed a row. Returns undefined if {@link commandOf} cannot identify the command
 * responsible.
 */
export function operationOf(operations: Operations, state: ServerState): Operation | undefined {
  const parent = commandOf(operations, state)?.invoke.parent;
  return parent === undefined ? undefined : operations.get(parent);
}

function canWrite({ invoke, completion }: Operation, table: string): boolean {
  const [statement] = Array.isArray(invoke.value) ? invoke.value : [];
  if (completion?.type === 'fail' || typeof statement !== 'string') return false;
  const { rowCount } = (completion?.value ?? {}) as { rowCount?: unknown };
  return rowCount !== 0 && /\b(insert|update|delete|merge)\b/i.test(statement) && statement.includes(table);
}

/** Returns when a row was written. The observer reports the row later, after the commit. */
export function writtenAt({ since, time }: ServerState): number {
  return since ?? time;
}

export function inSameTransaction(a: ServerState, b: ServerState): boolean {
  return a.service === b.service && a.transaction === b.transaction;
}
