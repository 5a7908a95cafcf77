/** Runs that nobody watches go side by side, each on servers of its own; as many as the machine carries. */

import type { ServerSet } from '../servers/server-set.ts';
import type { ServerSpec } from '../servers/server-spec.ts';
import { ConcurrencyLimit, loadSampleInterval, type Machine } from './concurrency-limit.ts';
import { ServerPool, type ServerPoolOptions } from './server-pool.ts';

export interface SchedulerOptions extends ServerPoolOptions {
  readonly machine: Machine;
}

/** What came of a run. */
export interface RunTiming {
  /** The latest turn in it came so much too late, ms. */
  readonly late: number;
  /** It got its turns too late to be judged. */
  readonly starved: boolean;
}

export type Parallelism = 'beside-others' | 'alone';

interface Waiting {
  readonly alone: boolean;
  begin(): void;
}

/** A run that was starved so often has the machine to itself from then on. */
const together = 2;
/** After so many tries in all something else keeps the machine busy, and the run says so. */
const attempts = 6;
/** Servers that nobody needs any more are kept so long for the next run, ms. */
const kept = 10_000;

export class RunScheduler {
  readonly #options: SchedulerOptions;
  readonly #pace: ConcurrencyLimit;
  readonly #pool: ServerPool;
  readonly #waiting: Waiting[] = [];
  #running = 0;
  #alone = false;
  #idle: NodeJS.Timeout | undefined;
  #looking: NodeJS.Timeout | undefined;
  #begun = Promise.withResolvers<void>();

  constructor(options: SchedulerOptions) {
    this.#options = options;
    this.#pace = new ConcurrencyLimit(options.machine);
    this.#pool = new ServerPool(options);
  }

  /** So many are worth asking for at present: those that go side by side, and one that is ready for the next free moment. */
  get width(): number {
    return Math.min(this.#pool.most, Math.max(this.#pace.least, this.#running + 1));
  }

  /** Resolves when {@link width} may have grown. */
  widened(): Promise<void> {
    return this.#begun.promise;
  }

  /**
   * Has a run played when its turn comes, on servers that nobody else uses meanwhile. One that was starved is played again, by
   * itself if need be.
   * @param run is told whether the run has the machine to itself
   * @throws what `run` throws; what a runtime throws that cannot start the servers even once; the signal's reason
   */
  async schedule<T extends RunTiming>(
    specs: readonly ServerSpec[],
    signal: AbortSignal,
    run: (services: ServerSet, alone: boolean) => Promise<T>,
    company: Parallelism = 'beside-others',
  ): Promise<T> {
    for (let times = 1; ; times++) {
      const alone = company === 'alone' || times > together;
      const ended = await this.#inTurn(alone, alone || times > 1, signal, async () => {
        const services = await this.#pool.take(specs, signal);
        try {
          return await run(services, alone);
        } finally {
          this.#pool.release(services);
        }
      });
      this.#pace.ended(ended.late, this.#running);
      if (!ended.starved || times >= attempts) return ended;
      this.#options.log(`A run got its turn ${Math.round(ended.late)} ms too late, and is played again.`);
    }
  }

  /** Stops the servers that are not the first. */
  async close(): Promise<void> {
    clearTimeout(this.#idle);
    await this.#pool.close();
  }

  async #inTurn<T>(alone: boolean, first: boolean, signal: AbortSignal, work: () => Promise<T>): Promise<T> {
    await this.#begins(alone, first, signal);
    clearTimeout(this.#idle);
    try {
      signal.throwIfAborted();
      return await work();
    } finally {
      // What comes next may need the machine to itself.
      if (this.#running === 1) await this.#pool.cancelStarts();
      this.#running -= 1;
      this.#alone = false;
      this.#next();
      const close = (): void => void this.close().catch((error) => this.#options.log(String(error)));
      if (this.#running === 0) this.#idle = setTimeout(close, kept).unref();
    }
  }

  /** Resolves when it may begin. @param first before all others that wait */
  #begins(alone: boolean, first: boolean, signal: AbortSignal): Promise<void> {
    const { promise, resolve, reject } = Promise.withResolvers<void>();
    const waiting: Waiting = { alone, begin: resolve };
    if (first) this.#waiting.unshift(waiting);
    else this.#waiting.push(waiting);
    const giveUp = (): void => {
      const at = this.#waiting.indexOf(waiting);
      if (at === -1) return;
      this.#waiting.splice(at, 1);
      reject(signal.reason);
    };
    signal.addEventListener('abort', giveUp, { once: true });
    this.#next();
    if (signal.aborted) giveUp();
    return promise.finally(() => signal.removeEventListener('abort', giveUp));
  }

  /** Lets those begin whose turn it is. @param idle processors, as they were just measured */
  #next(idle = 0): void {
    const [next] = this.#waiting;
    const running = this.#running;
    if (!next || this.#alone || running >= (next.alone ? 1 : this.#pool.most)) return;
    if (!this.#pace.admits({ running, idle, hasServers: this.#pool.size > running })) {
      this.#lookAgain();
      return;
    }
    this.#waiting.shift();
    this.#running += 1;
    this.#alone = next.alone;
    next.begin();
    this.#begun.resolve();
    this.#begun = Promise.withResolvers();
    clearTimeout(this.#looking);
    this.#looking = undefined;
    // One run keeps about two processors busy while it starts.
    this.#next(idle - 2);
  }

  #lookAgain(): void {
    if (this.#looking) return;
    const idle = this.#options.machine.idle();
    this.#looking = setTimeout(() => {
      this.#looking = undefined;
      this.#next(idle());
    }, loadSampleInterval);
  }
}
