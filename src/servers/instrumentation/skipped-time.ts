/** The time that this client process has skipped in the current run. Clocks, timers and SQL connectors all read it here. */

/** The monotonic clock in milliseconds, without skipped time. */
export const realNow: () => number = performance.now.bind(performance);

export interface Jump {
  /** When the jump happened, on the {@link realNow} clock. */
  readonly at: number;
  /** The total time skipped after the jump, in milliseconds. */
  readonly total: number;
}

class SkippedTime {
  /** Whether the current run may skip time. */
  isEnabled = false;
  readonly jumps: Jump[] = [];

  /** In milliseconds. */
  get total(): number {
    return this.jumps.at(-1)?.total ?? 0;
  }

  /** Returns what `performance.now()` returns to the code under test. */
  now(): number {
    return realNow() + this.total;
  }
}

export const skippedTime = new SkippedTime();
