/** Decides whether order requests were served, without scanning the whole history for each request. */

import type { HistoryEvent } from '../../../common/protocol/history.ts';
import { cachedByHistory } from '../../../common/run-model/history-indexes.ts';
import type { Completed } from '../../../common/run-model/operations.ts';
import { type Order, orderCommitted } from './stock-withdrawals.ts';

/** Returns the strings in a row key or a status check that could be order IDs. */
function idsIn(event: HistoryEvent): string[] {
  if (event.type === 'state') return [event.key.slice(event.key.indexOf('/') + 1)];
  return 'op' in event && event.operation.endsWith('check') ? JSON.stringify(event.value ?? '').split('"') : [];
}

const mentionsById = cachedByHistory((events) =>
  Map.groupBy(
    events.flatMap((event) => idsIn(event).map((id) => ({ id, event }))),
    ({ id }) => id,
  ),
);

/** Applies {@link orderCommitted} to the events that mention the order. */
export function isOrderServed(request: Completed, events: readonly HistoryEvent[]): boolean | undefined {
  if (request.invoke.operation !== 'order') return undefined;
  const mentions = mentionsById(events).get((request.invoke.value as Order).id) ?? [];
  return orderCommitted(
    request,
    mentions.map(({ event }) => event),
  );
}
