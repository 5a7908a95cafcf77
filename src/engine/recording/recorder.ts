/** Collects the events of a run, from all processes, into one history; wakes whoever waits for an event. */
import type { HistoryEvent, Unrecorded } from '../../protocol/history.ts';
import { redactEvent } from '../../redaction/events.ts';
import { waitTimeoutError } from './wait-timeout.ts';

/** Events of different processes arrive in slightly different order than they happened; so long they are kept to be sorted, ms. */
const settling = 3;

export interface Wait {
  /** What is waited for, for the message when it does not come. */
  readonly what: string;
  readonly limit: number;
  readonly signal: AbortSignal;
  /** Events with a lower arrival number do not count; see {@link Recorder.mark}. */
  readonly after?: number;
}

export type WaitBounds = Pick<Wait, 'limit' | 'signal'>;

export class Recorder {
  readonly #epoch = process.hrtime.bigint();
  readonly #arrived: Unrecorded[] = [];
  readonly #unsettled: Unrecorded[] = [];
  readonly #events: HistoryEvent[] = [];
  readonly #listeners = new Set<(event: Unrecorded) => void>();
  /** Of the waits under way. */
  readonly #limits = new Set<NodeJS.Timeout>();
  #excuses = 0;
  readonly #settled: (events: readonly HistoryEvent[]) => void;
  #timer: NodeJS.Timeout | undefined;

  /** @param settled called with redacted events once they are numbered and in order */
  constructor(settled: (events: readonly HistoryEvent[]) => void) {
    this.#settled = settled;
  }

  /** Zero of the run's clock, of `process.hrtime`. */
  get epoch(): bigint {
    return this.#epoch;
  }

  /** Now, ns since the run began. */
  now(): number {
    return Number(process.hrtime.bigint() - this.#epoch);
  }

  /** The arrival number of the next event. */
  mark(): number {
    return this.#arrived.length;
  }

  /** The latest arrival that fits. */
  last(fits: (event: Unrecorded) => boolean): Unrecorded | undefined {
    return this.#arrived.findLast(fits);
  }

  /** How many arrivals fit. */
  count(fits: (event: Unrecorded) => boolean): number {
    return this.#arrived.filter(fits).length;
  }

  /** Tells `listener` of each event as it arrives, from now on; returns what ends that. */
  listen(listener: (event: Unrecorded) => void): () => void {
    this.#listeners.add(listener);
    return () => this.#listeners.delete(listener);
  }

  /** Takes an event; whoever waits for it is told at once. */
  record(event: Unrecorded): void {
    this.#arrived.push(event);
    this.#unsettled.push(event);
    this.#timer ??= setTimeout(() => this.settle(settling), settling);
    for (const listener of this.#listeners) listener(event);
  }

  /** Numbers and passes on all events older than so many ms; 0: all. */
  settle(age = 0): void {
    clearTimeout(this.#timer);
    this.#timer = undefined;
    const until = age === 0 ? Number.POSITIVE_INFINITY : this.now() - age * 1e6;
    this.#unsettled.sort((a, b) => a.time - b.time);
    const young = this.#unsettled.findIndex((event) => event.time > until);
    const old = this.#unsettled.splice(0, young === -1 ? this.#unsettled.length : young);
    if (this.#unsettled.length > 0) this.#timer = setTimeout(() => this.settle(settling), settling);
    if (old.length === 0) return;
    const numbered = old.map((event) => {
      const settled = { ...event, index: this.#events.length } as HistoryEvent;
      const redacted = redactEvent(settled);
      // Checkers read the original events, so redaction cannot change a verdict.
      this.#events.push(settled.type === 'verdict' ? redacted : settled);
      return redacted;
    });
    this.#settled(numbered);
  }

  /** All events so far, sorted by time. Only the verdict is redacted. */
  sorted(): HistoryEvent[] {
    this.settle();
    return this.#events.toSorted((a, b) => a.time - b.time || a.index - b.index);
  }

  /** Work of the lab's own, such as a server's start: no wait runs out meanwhile, and each has its whole limit again afterwards. */
  async suspendTimeouts(work: Promise<void> | void): Promise<void> {
    if (!work) return;
    this.#excuses += 1;
    try {
      await work;
    } finally {
      this.#excuses -= 1;
      for (const limit of this.#limits) limit.refresh();
    }
  }

  /**
   * The first event that fits, of those that arrived since `wait.after` (default: from now on).
   * @throws HumanError 'scene-stuck' when it does not come within `limit` ms; the signal's reason when it aborts
   */
  until<E extends Unrecorded>(fits: (event: Unrecorded) => event is E, wait: Wait): Promise<E>;
  until(fits: (event: Unrecorded) => boolean, wait: Wait): Promise<Unrecorded>;
  until(fits: (event: Unrecorded) => boolean, wait: Wait): Promise<Unrecorded> {
    const past = wait.after === undefined ? undefined : this.#arrived.slice(wait.after).find(fits);
    if (past) return Promise.resolve(past);
    return new Promise((resolve, reject) => {
      const done = (): void => {
        this.#listeners.delete(listener);
        this.#limits.delete(timer);
        clearTimeout(timer);
        wait.signal.removeEventListener('abort', aborted);
      };
      const listener = (event: Unrecorded): void => {
        if (!fits(event)) return;
        done();
        resolve(event);
      };
      const aborted = (): void => {
        done();
        reject(wait.signal.reason);
      };
      const timer = setTimeout(() => {
        if (this.#excuses > 0) return;
        done();
        reject(waitTimeoutError(wait.what, wait.limit));
      }, wait.limit);
      // A scene may end before something comes that it waits for: that keeps no process alive.
      timer.unref();
      this.#limits.add(timer);
      if (wait.signal.aborted) return aborted();
      wait.signal.addEventListener('abort', aborted);
      this.#listeners.add(listener);
    });
  }
}
