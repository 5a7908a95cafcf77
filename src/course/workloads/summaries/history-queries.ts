/** History queries that the summaries of several labs share. */

import type { Fault, HistoryEvent } from '../../../common/protocol/history.ts';
import { childrenOf, type Operation, type Operations } from '../../../common/run-model/operations.ts';

/** Returns a command's SQL, or an empty string if the command is not a statement. */
export function sqlOf({ invoke: { operation, value } }: Operation): string {
  return /\.(query|execute)$/.test(operation) && Array.isArray(value) ? String(value[0]).trim() : '';
}

/** Returns the receiver's side of a call, or undefined if the call never arrived. */
export function handlerOf({ operations }: { readonly operations: Operations }, call: Operation): Operation | undefined {
  return childrenOf(operations, call.invoke.op)[0];
}

/** Returns the `begin` event of each fault. */
export function injectedFaults(events: readonly HistoryEvent[]): Fault[] {
  return events.filter((event): event is Fault => event.type === 'fault' && event.phase === 'begin');
}
