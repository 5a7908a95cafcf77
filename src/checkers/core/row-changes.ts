/** What servers say of their rows, read as changes, and which command made one. */

import type { HistoryEvent, ServerState } from '../../protocol/history.ts';
import { indexByGroup, memoized } from './interval-index.ts';
import { cachedIndex, latestEffect, type Operation, type Operations, observerLag } from './operations.ts';

/** A row that has come, gone or become another. */
export interface Change {
  readonly state: ServerState;
  /** What it was before; null: it was not there. */
  readonly before: string | null;
}

/**
 * All changes, in the order in which the servers tell of them. Where a server tells of a row only when it is looked at,
 * the look that finds it changed is the change. What is told before anybody is asked for anything is what was there.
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

/** The last word on each key that is there at the end, in the order in which it was said. */
export function lastStates(events: readonly HistoryEvent[]): ServerState[] {
  const last = new Map<string, ServerState>();
  for (const event of events) {
    if (event.type !== 'state') continue;
    const id = rowId(event);
    // Said again is not said later.
    if (last.get(id)?.value === event.value) continue;
    last.delete(id);
    if (event.value !== null) last.set(id, event);
  }
  return [...last.values()];
}

/** A key of one service: three databases may each have a row of one name. */
export function rowId({ service, key }: Pick<ServerState, 'service' | 'key'>): string {
  return `${service} ${key}`;
}

/** The commands that can have written to a table, by process and service, over the time in which they can have done so. */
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
 * The command that made a change of a row: the last one before it by which its process can have written to that table, and
 * rather one that names the row. undefined where the server does not know who it was, or the history has no such command.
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

/** The operation in whose course a change of a row was made, as far as {@link commandOf} tells. */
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
