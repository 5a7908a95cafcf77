/** Sends the view to whoever shows it: a snapshot on request, then numbered batches of changes. */

import type { HistoryEvent, RunHeader } from '../../protocol/history.ts';
import {
  applyChange,
  type Change,
  emptyView,
  type LabState,
  type RunSelection,
  type View,
  type ViewMessage,
} from '../../protocol/panel-state.ts';

/** Between two batches, ms: two frames of a 60 Hz screen, since each is drawn when it comes, and drawing takes one. */
const gap = 33;

export class ViewPublisher {
  readonly #send: (message: ViewMessage) => void;
  readonly #now: () => number;
  #view: View = emptyView;
  #changes: Change[] = [];
  #seq = 0;
  #timer: NodeJS.Timeout | undefined;
  /** When the last batch left, ms. */
  #left = 0;

  /** @param now the run's clock, ns; -1 when no run is under way */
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
    // Its own array: the view keeps the events, the batch leaves with them.
    this.#change({ type: 'events', events: [...events] });
  }

  /** Sends the whole view; what was about to leave in a batch is in it. */
  snapshot(): void {
    this.#discard();
    this.#send({ type: 'snapshot', seq: this.#seq, now: this.#now(), view: this.#view });
  }

  /** Sends what has not left yet. */
  flush(): void {
    const changes = this.#changes;
    this.#discard();
    if (changes.length === 0) return;
    this.#left = performance.now();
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
    // After a quiet moment it need not wait; what is changed in the same turn leaves with it.
    this.#timer ??= setTimeout(() => this.flush(), Math.max(0, this.#left + gap - performance.now()));
  }
}
