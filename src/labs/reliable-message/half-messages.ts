/** What the broker of this lab says of half messages and messages. */
import type { HistoryEvent, ServerState } from '../../protocol/history.ts';

export interface HalfMessage {
  /** Its name at the broker. */
  readonly id: string;
  /** By which the producer is asked. */
  readonly transaction: string;
  /** The order that it is about. */
  readonly order: string;
  /** When it was delivered or dropped, ns of the run; undefined: the broker has it still. */
  readonly gone?: number;
}

const halfPrefix = '{messages}:half/';

/** The half message that the broker tells of. */
export function halfMessageIn({ key, value }: Pick<ServerState, 'key' | 'value'>): HalfMessage | undefined {
  if (!key.startsWith(halfPrefix) || value === null) return undefined;
  const { key: transaction, payload } = JSON.parse(value) as { key: string; payload: string };
  return { id: key.slice(halfPrefix.length), transaction, order: orderIn(payload) ?? transaction };
}

/** All half messages of a run, in the order of their coming. */
export function halfMessagesOf(events: readonly HistoryEvent[]): HalfMessage[] {
  const halves = new Map<string, HalfMessage>();
  for (const event of events) {
    if (event.type !== 'state') continue;
    const half = halfMessageIn(event);
    const known = halves.get(event.key);
    if (half) halves.set(event.key, half);
    else if (known && event.value === null) halves.set(event.key, { ...known, gone: event.time });
  }
  return [...halves.values()];
}

/** Whether a message about an order was delivered, half or not before that. */
export function isSent(events: readonly HistoryEvent[], order: string): boolean {
  return events.some((event) => {
    if (event.type !== 'state' || !event.key.startsWith('messages/') || event.value === null) return false;
    const { payload } = JSON.parse(event.value) as { payload?: string };
    return payload !== undefined && orderIn(payload) === order;
  });
}

/** The order that a payload is about; undefined: it is none, since a learner's code has written it. */
function orderIn(payload: string): string | undefined {
  try {
    const { id } = JSON.parse(payload) as { id?: unknown };
    return typeof id === 'string' ? id : undefined;
  } catch {
    return undefined;
  }
}
