/**
 * Decides when to print the Inspector's state. Updates are merged when they arrive faster than they can be formatted or
 * read.
 */

import type { HistoryEvent } from '../../common/protocol/history.ts';
import type { Inspector } from '../../inspector/inspector.ts';
import { Changes } from './changes.ts';
import type { Display, LineFields } from './displays.ts';
import type { TextOutput } from './output-stream.ts';

/**
 * The maximum fraction of time to spend formatting reports. Formatting is limited because it runs on the same thread as
 * the proxies.
 */
const maxTimeShare = 0.1;
/** Limits the extra output for short-lived locks, in characters per update interval. */
const briefLockBudget = 32_000;
const heartbeatMs = { first: 2000, longest: 60_000 } as const;

type Source = Pick<Inspector, 'now' | 'flush' | 'history' | 'subscribe'>;

export class Reporter {
  readonly #changes = new Changes();
  readonly #source: Source;
  readonly #display: Display;
  readonly #output: TextOutput;
  readonly #unsubscribe: () => void;
  #timer: NodeJS.Timeout | undefined;
  #budget = 0;
  #printedAt = 0;
  #heartbeatMs: number = heartbeatMs.first;

  constructor(source: Source, display: Display, output: TextOutput) {
    this.#source = source;
    this.#display = display;
    this.#output = output;
    source.flush();
    this.#apply(source.history().events);
    this.#unsubscribe = source.subscribe((events) => this.#apply(events));
  }

  /**
   * @param heartbeat whether to print periodically even when nothing has changed. A closed pipe can be detected only by
   * writing to it.
   */
  start(fields: Omit<LineFields, 'type'>, heartbeat: boolean): void {
    this.#print({ type: 'start', ...fields });
    this.#tick(heartbeat);
  }

  end(fields: Omit<LineFields, 'type'>): void {
    this.#source.flush();
    this.close();
    this.#print({ type: 'end', ...fields });
  }

  close(): void {
    clearTimeout(this.#timer);
    this.#unsubscribe();
  }

  #apply(events: readonly HistoryEvent[]): void {
    for (const event of events) {
      if (this.#budget > 0 && !this.#output.congested && this.#changes.removesUnreportedLock(event)) {
        this.#budget -= this.#print({ type: 'change' }, event.time);
      }
      this.#changes.apply(event);
    }
  }

  #tick(heartbeat: boolean): void {
    const began = performance.now();
    const { animated, showsBriefLocks, intervalMs } = this.#display;
    if (!this.#output.congested) {
      if (this.#changes.pending || animated) this.#print({ type: 'change' });
      if (heartbeat && began - this.#printedAt > this.#heartbeatMs) this.#print({ type: 'heartbeat' });
    }
    this.#budget = showsBriefLocks ? briefLockBudget : 0;
    const pause = Math.max(intervalMs, (performance.now() - began) / maxTimeShare);
    this.#timer = setTimeout(() => this.#tick(heartbeat), pause);
  }

  /** Returns the number of characters printed. */
  #print(fields: LineFields, time: number = this.#source.now()): number {
    const rendered = this.#display.render(this.#changes.take(time), fields);
    if (rendered === '') return 0;
    this.#output.write(rendered);
    this.#printedAt = performance.now();
    this.#heartbeatMs =
      fields.type === 'heartbeat' ? Math.min(2 * this.#heartbeatMs, heartbeatMs.longest) : heartbeatMs.first;
    return rendered.length;
  }
}
