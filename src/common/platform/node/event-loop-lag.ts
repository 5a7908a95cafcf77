/** Measures event loop lag, which shows when an overloaded machine is delaying a run. */

/** Sampling interval in milliseconds. Every sample wakes a process, and a search keeps dozens of them waiting. */
const interval = 50;
/** Added to each reported lag, in milliseconds, because a stall usually begins well before the next sample is due. */
const unmeasured = 30;
/** Minimum lag to report, in milliseconds. Timers and short tasks cause smaller delays on any machine. */
const minLag = 40;
/** A client replaces `performance.now` with a function that inspects its caller, which is slow. */
const now = performance.now.bind(performance);

export class LagMonitor {
  readonly #notify: (late: number) => void;
  readonly #excludedTime: () => number;
  readonly #timer: NodeJS.Timeout;
  #last = 0;
  #used = 0;

  /**
   * Starts monitoring the main thread.
   * @param notify called with each significant delay, in milliseconds
   * @param excludedTime returns the total milliseconds that do not count as lag, such as {@link threadCpuTime}
   */
  constructor(notify: (late: number) => void, excludedTime: () => number = () => 0) {
    this.#notify = notify;
    this.#excludedTime = excludedTime;
    this.reset();
    this.#timer = setInterval(() => this.#sample(), interval);
    this.#timer.unref();
  }

  /**
   * Restarts the measurement. For example, call this method after an injected pause so that the pause is not reported
   * as lag.
   */
  reset(): void {
    this.#last = now();
    this.#used = this.#excludedTime();
  }

  end(): void {
    clearInterval(this.#timer);
  }

  #sample(): void {
    const late = now() - this.#last - interval - (this.#excludedTime() - this.#used);
    this.reset();
    if (late >= minLag) this.#notify(late + unmeasured);
  }
}

/** Returns the CPU time that this thread has used, in milliseconds. */
export function threadCpuTime(): number {
  const { user, system } = process.threadCpuUsage();
  return (user + system) / 1000;
}
