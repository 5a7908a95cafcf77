/** Decides whether order requests were served, without scanning the whole history for each request. */

import type { HistoryEvent } from '../../../common/protocol/history.ts';
import { cachedByHistory } from '../../../common/run-model/history-indexes.ts';
import type { Completed } from '../../../common/run-model/operations.ts';
import type { Order } from './stock-withdrawals.ts';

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

/** Returns whether an order request was served. A producer may refuse an order after a status check has overtaken it. */
export function isOrderServed({ invoke, completion }: Completed, events: readonly HistoryEvent[]): boolean | undefined {
  if (invoke.operation !== 'order') return undefined;
  const { id } = invoke.value as Order;
  const mentions = (mentionsById(events).get(id) ?? []).map(({ event }) => event);
  const key = `orders/${id}`;
  if (completion.type === 'ok' && mentions.some((event) => event.type === 'state' && event.key === key)) return true;
  const isCheck = (event: HistoryEvent): boolean =>
    'op' in event && event.operation.endsWith('check') && JSON.stringify(event.value ?? '').includes(`"${id}"`);
  return mentions.some((event) => event.time < completion.time && isCheck(event)) ? undefined : false;
}
