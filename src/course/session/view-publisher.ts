/** Publishes the view state. A full snapshot is sent on request, and later changes are sent in numbered batches. */

import type { HistoryEvent, RunHeader } from '../../common/protocol/history.ts';
import {
  applyChange,
  type Change,
  emptyView,
  type LabState,
  type RunSelection,
  type View,
  type ViewMessage,
} from '../../common/protocol/panel-state.ts';

/**
 * Minimum interval between batches in milliseconds. This is two frames at 60 Hz, because each batch is rendered on
 * arrival and rendering takes one frame.
 */
const batchInterval = 33;

export class ViewPublisher {
  readonly #send: (message: ViewMessage) => void;
  readonly #now: () => number;
  #view: View = emptyView;
  #changes: Change[] = [];
  #seq = 0;
  #timer: NodeJS.Timeout | undefined;
  /** The time when the last batch was sent, in milliseconds. */
  #lastSent = 0;

  /** @param now returns the run's clock in nanoseconds, or -1 if no run is in progress */
  constructor(now: () => number, send: (message: ViewMessage) => void) {
    this.#now = now;
    this.#send = send;
  }

  get view(): View {
    return this.#view;
  }

  update(standing: Partial<Omit<LabState, keyof RunSelection>> & { readonly run?: null }): void {
    this.#change({ type: 'standing', standing });
  }

  run(header: RunHeader): void {
    this.#change({ type: 'run', header });
  }

  events(events: readonly HistoryEvent[]): void {
    // Copy the array, because the view and the pending batch keep the events after this call.
    this.#change({ type: 'events', events: [...events] });
  }

  /** Sends the whole view, which includes any pending changes. */
  snapshot(): void {
    this.#discard();
    this.#send({ type: 'snapshot', seq: this.#seq, now: this.#now(), view: this.#view });
  }

  /** Sends the pending changes. */
  flush(): void {
    const changes = this.#changes;
    this.#discard();
    if (changes.length === 0) return;
    this.#lastSent = performance.now();
    this.#send({ type: 'batch', seq: ++this.#seq, now: this.#now(), changes });
  }

  #discard(): void {
    clearTimeout(this.#timer);
    this.#timer = undefined;
    this.#changes = [];
  }

  #change(change: Change): void {
    this.#view = applyChange(this.#view, change);
    this.#changes.push(change);
    // If no batch was sent recently, the delay is zero. The timer still groups all changes from the same event loop
    // iteration into one batch.
    this.#timer ??= setTimeout(() => this.flush(), Math.max(0, this.#lastSent + batchInterval - performance.now()));
  }
}
