/** Runs that nobody watches go side by side, each on servers of its own; as many as the machine carries. */
import type { Runtime } from '../runtimes/runtime.ts';
import type { Lab } from './lab.ts';
import { lookEvery, type Machine, Pace } from './pace.ts';
import type { Services } from './services.ts';

export interface SideBySideOptions {
  readonly machine: Machine;
  /** The servers of the run in sight; while none is, one of the others uses them. */
  readonly first: Services;
  /** Servers that nobody is told of. */
  more(): Services;
  /** One more runtime, of the kind that the first servers run on. */
  another(): Promise<Runtime>;
  log(line: string): void;
}

/** What came of a run. */
export interface Ended {
  /** The latest turn in it came so much too late, ms. */
  readonly late: number;
  /** It got its turns too late to be judged. */
  readonly starved: boolean;
}

export type Company = 'beside-others' | 'alone';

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

export class SideBySide {
  readonly #options: SideBySideOptions;
  readonly #pace: Pace;
  readonly #free: Services[];
  readonly #made = new Set<Services>();
  readonly #waiting: Waiting[] = [];
  #running = 0;
  #alone = false;
  /** No more servers can be had. */
  #most = Number.POSITIVE_INFINITY;
  #idle: NodeJS.Timeout | undefined;
  #looking: NodeJS.Timeout | undefined;
  #begun = Promise.withResolvers<void>();

  constructor(options: SideBySideOptions) {
    this.#options = options;
    this.#pace = new Pace(options.machine);
    this.#free = [options.first];
  }

  /** So many are worth asking for at present: those that go side by side, and one that is ready for the next free moment. */
  get width(): number {
    return Math.min(this.#sets, Math.max(this.#pace.least, this.#running + 1));
  }

  /** Resolves when {@link width} may have grown. */
  widened(): Promise<void> {
    return this.#begun.promise;
  }

  /** So many runs can have servers; those of the user's are there once. */
  get #sets(): number {
    return this.#options.first.runtime?.kind === 'external' ? 1 : this.#most;
  }

  /**
   * Has a run played when its turn comes, on servers that nobody else uses meanwhile. One that was starved is played again, by
   * itself if need be.
   * @param play is told whether the run has the machine to itself
   * @throws what `play` throws; what a runtime throws that cannot start the lab's servers even once; the signal's reason
   */
  async play<T extends Ended>(
    lab: Lab,
    signal: AbortSignal,
    play: (services: Services, alone: boolean) => Promise<T>,
    company: Company = 'beside-others',
  ): Promise<T> {
    for (let times = 1; ; times++) {
      const alone = company === 'alone' || times > together;
      const ended = await this.#inTurn(alone, alone || times > 1, signal, async () => {
        const services = await this.#take(lab, signal);
        if (!services) return undefined;
        try {
          return await play(services, alone);
        } finally {
          this.#free.push(services);
        }
      });
      if (!ended) continue;
      this.#pace.ended(ended.late, this.#running);
      if (!ended.starved || times >= attempts) return ended;
      this.#options.log(`A run got its turn ${Math.round(ended.late)} ms too late, and is played again.`);
    }
  }

  /** Stops the servers that are not the first. */
  async close(): Promise<void> {
    clearTimeout(this.#idle);
    const made = [...this.#made];
    this.#made.clear();
    this.#free.splice(0, this.#free.length, this.#options.first);
    await Promise.all(made.map((services) => services.close()));
  }

  async #inTurn<T>(alone: boolean, first: boolean, signal: AbortSignal, work: () => Promise<T>): Promise<T> {
    await this.#begins(alone, first, signal);
    clearTimeout(this.#idle);
    try {
      signal.throwIfAborted();
      return await work();
    } finally {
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
    if (!next || this.#alone || running >= (next.alone ? 1 : this.#sets)) return;
    if (!this.#pace.admits({ running, idle, hasServers: this.#made.size >= running })) {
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
    }, lookEvery);
  }

  /** Servers that the lab can be played on; undefined: no more can be had than others use already. */
  async #take(lab: Lab, signal: AbortSignal): Promise<Services | undefined> {
    const { first, more, another, log } = this.#options;
    const ready = this.#free.filter((services) => services.has(lab.services));
    // The first ones where they are free: they are those that can be looked at afterwards.
    const found = ready.includes(first) ? first : ready[0];
    if (found) return this.#free.splice(this.#free.indexOf(found), 1)[0];
    const services = this.#free.pop() ?? more();
    if (services !== first) this.#made.add(services);
    try {
      await services.start(services.runtime ?? (await another()), lab.services, signal, () => {});
      return services;
    } catch (error) {
      this.#made.delete(services);
      if (services === first) this.#free.push(first);
      else await services.close();
      signal.throwIfAborted();
      if (services === first || this.#running === 1) throw error;
      this.#most = this.#made.size + 1;
      log(`No more than ${this.#most} runs go side by side: ${error}`);
      return undefined;
    }
  }
}
