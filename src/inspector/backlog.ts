/**
 * Defers the decoding and tracking of traffic, and runs it in batches. Between two socket operations, that code has
 * left the processor's caches, so it costs about twice as much if it runs for each chunk.
 */

/** A batch runs when it reaches either limit. */
export const backlogLimits = { delayMs: 5, bytes: 16 * 1024 } as const;

/** Also serves as the inspection's clock, so that deferring cannot change any order or timestamp. */
export class Backlog {
  readonly #clock: () => number;
  #entries: { readonly time: number; readonly work: () => void }[] = [];
  #bytes = 0;
  #timer: NodeJS.Timeout | undefined;
  /** The time when the running work was added. */
  #runningAt: number | undefined;

  constructor(clock: () => number) {
    this.#clock = clock;
  }

  /**
   * Runs the deferred work and returns the time, so that no caller has a time later than traffic that is not tracked
   * yet. Deferred work itself gets the time when it was added.
   */
  now(): number {
    this.run();
    return this.#runningAt ?? this.#clock();
  }

  /** @param work must not throw */
  add(work: () => void, bytes: number): void {
    this.#entries.push({ time: this.#clock(), work });
    this.#bytes += bytes;
    if (this.#bytes >= backlogLimits.bytes) this.run();
    else this.#timer ??= setTimeout(() => this.run(), backlogLimits.delayMs).unref();
  }

  /** Runs all deferred work in order. Does nothing if that work calls it. */
  run(): void {
    if (this.#runningAt !== undefined || this.#entries.length === 0) return;
    for (const { time, work } of this.#entries) {
      this.#runningAt = time;
      work();
    }
    this.#runningAt = undefined;
    this.#entries = [];
    this.#bytes = 0;
    clearTimeout(this.#timer);
    this.#timer = undefined;
  }
}
