/** Reads half messages from the broker's state events. */
import type { HistoryEvent, ServerState } from '../../common/protocol/history.ts';

export interface HalfMessage {
  /** The ID that the broker assigned. */
  readonly id: string;
  /** The transaction ID that the broker sends in a status check. */
  readonly transaction: string;
  /** The ID of the order in the payload. */
  readonly order: string;
  /**
   * The time of delivery or discard, in nanoseconds since the run started. Undefined while the message is unresolved.
   */
  readonly gone?: number;
}

const halfPrefix = '{messages}:half/';

/** Reads a half message from a broker state event. */
export function halfMessageIn({ key, value }: Pick<ServerState, 'key' | 'value'>): HalfMessage | undefined {
  if (!key.startsWith(halfPrefix) || value === null) return undefined;
  const { key: transaction, payload } = JSON.parse(value) as { key: string; payload: string };
  return { id: key.slice(halfPrefix.length), transaction, order: orderIn(payload) ?? transaction };
}

/** Returns all half messages of a run, in arrival order. */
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

/** Returns the order ID in a payload, or undefined if the learner's code sent a payload that is not an order. */
export function orderIn(payload: string): string | undefined {
  try {
    const { id } = JSON.parse(payload) as { id?: unknown };
    return typeof id === 'string' ? id : undefined;
  } catch {
    return undefined;
  }
}
