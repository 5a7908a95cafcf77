/** Derives row changes from observed server states and traces each change to a command. */

import type { HistoryEvent, ServerState } from '../protocol/history.ts';
import type { Change, Operation, Operations } from './model-types.ts';
import { modelOf } from './run-model.ts';

export type { Change };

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

/** Returns the command that changed a row, or undefined if the history does not show it. */
export function commandOf(operations: Operations, state: ServerState): Operation | undefined {
  return modelOf(operations).writeOf(state);
}

/**
 * Returns the operation that changed a row. Returns undefined if {@link commandOf} cannot identify the command
 * responsible.
 */
export function operationOf(operations: Operations, state: ServerState): Operation | undefined {
  const parent = commandOf(operations, state)?.invoke.parent;
  return parent === undefined ? undefined : operations.get(parent);
}

/** Returns when a row was written. The observer reports the row later, after the commit. */
export function writtenAt({ since, time }: ServerState): number {
  return since ?? time;
}

export function inSameTransaction(a: ServerState, b: ServerState): boolean {
  return a.service === b.service && a.transaction === b.transaction;
}
