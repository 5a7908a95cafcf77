/** How late a process gets its turns: a machine that is busy with something else delays whatever a run waits for. */

/** A turn is asked for so often, ms. */
const step = 20;
/** Less is not worth telling, ms: it is what timers and short work take anywhere. */
const least = 40;

export class LagMonitor {
  readonly #notify: (late: number) => void;
  readonly #excused: () => number;
  readonly #timer: NodeJS.Timeout;
  #last = 0;
  #used = 0;

  /**
   * Watches the main thread from now on.
   * @param notify called with each delay that is worth telling, ms
   * @param excused a clock of what does not count as a delay, ms: {@link threadCpuTime}
   */
  constructor(notify: (late: number) => void, excused: () => number = () => 0) {
    this.#notify = notify;
    this.#excused = excused;
    this.reset();
    this.#timer = setInterval(() => this.#turn(), step);
    this.#timer.unref();
  }

  /** What was since the last turn does not count: the thread stood still on purpose. */
  reset(): void {
    this.#last = performance.now();
    this.#used = this.#excused();
  }

  end(): void {
    clearInterval(this.#timer);
  }

  #turn(): void {
    const late = performance.now() - this.#last - step - (this.#excused() - this.#used);
    this.reset();
    if (late >= least) this.#notify(late);
  }
}

/** What this thread has used of a processor so far, ms. */
export function threadCpuTime(): number {
  const { user, system } = process.threadCpuUsage();
  return (user + system) / 1000;
}
