/**
 * Delivers events at the reader's pace, using bounded memory. A reader that falls too far behind receives the complete
 * history again.
 */

import type { HistoryEvent } from '../../common/protocol/history.ts';
import type { EventBatch } from '../../common/protocol/inspector/process-messages.ts';
import type { Inspector } from '../inspector.ts';

/**
 * Approximate size limits, measured in characters of serialized JSON. Batches are kept small so that parsing them does
 * not noticeably block the extension host.
 */
export const feedLimits = { batch: 400_000, backlog: 16e6 } as const;

const sizeOf = (event: HistoryEvent): number => 200 + (event.type === 'state' ? (event.value?.length ?? 0) : 0);

export class EventFeed {
  readonly #inspector: Inspector;
  /** Events waiting to be read. Undefined if the reader must be sent the complete history instead. */
  #queue: HistoryEvent[] | undefined;
  /**
   * The net growth of the queue since it was last empty or refilled from the history. Sending a batch reduces this
   * size.
   */
  #backlog = 0;
  #wake: (() => void) | undefined;

  constructor(inspector: Inspector) {
    this.#inspector = inspector;
    inspector.subscribe((events) => this.#add(events));
  }

  /** Waits for events. Only one call may be pending. */
  async next(): Promise<EventBatch> {
    if (this.#queue?.length === 0) {
      await new Promise<void>((resolve) => {
        this.#wake = resolve;
      });
    }
    if (this.#queue) return this.#take(this.#queue);
    const { header, from, events } = this.#inspector.history();
    this.#queue = [...events];
    this.#backlog = 0;
    return { reset: { header, from }, ...this.#take(this.#queue) };
  }

  #add(events: readonly HistoryEvent[]): void {
    if (!this.#queue) return;
    for (const event of events) {
      this.#queue.push(event);
      this.#backlog += sizeOf(event);
    }
    if (this.#backlog > feedLimits.backlog) this.#queue = undefined;
    this.#wake?.();
  }

  #take(queue: HistoryEvent[]): EventBatch {
    let count = 0;
    let size = 0;
    for (const event of queue) {
      if (size >= feedLimits.batch) break;
      size += sizeOf(event);
      count++;
    }
    this.#backlog = Math.max(0, this.#backlog - size);
    return { now: this.#inspector.now(), events: queue.splice(0, count) };
  }
}
