/** The servers of runs that go side by side: a set for each, and more sets when all are in use. */

import { unlessAborted } from '../../platform/timeouts.ts';
import type { Runtime } from '../../runtimes/runtime.ts';
import type { ServerSet } from '../servers/server-set.ts';
import type { ServerSpec } from '../servers/server-spec.ts';

export interface ServerPoolOptions {
  /** The servers of the run in sight; while none is, one of the others uses them. */
  readonly first: ServerSet;
  /** Servers that nobody is told of. */
  more(): ServerSet;
  /** One more runtime, of the kind that the first servers run on. */
  another(): Promise<Runtime>;
  log(line: string): void;
}

export class ServerPool {
  readonly #options: ServerPoolOptions;
  readonly #free: ServerSet[];
  /** All but the first, also those that are starting. */
  readonly #made = new Set<ServerSet>();
  readonly #starts = new Set<Promise<void>>();
  #starting = new AbortController();
  /** So many runs wait for servers. */
  #takers = 0;
  #freed = Promise.withResolvers<void>();
  /** No more sets can be had. */
  #most = Number.POSITIVE_INFINITY;

  constructor(options: ServerPoolOptions) {
    this.#options = options;
    this.#free = [options.first];
  }

  /** So many sets there are. */
  get size(): number {
    return this.#made.size + 1;
  }

  /** So many there can be; servers of the user's are there once. */
  get most(): number {
    return this.#options.first.runtime?.kind === 'external' ? 1 : this.#most;
  }

  /**
   * Takes a set with these servers. Where all are in use more are started, and the run takes whichever are free sooner:
   * some take longer to start than a run takes.
   * @throws what a runtime throws that cannot start the first servers; the signal's reason
   */
  async take(specs: readonly ServerSpec[], signal: AbortSignal): Promise<ServerSet> {
    for (;;) {
      const ready = this.#free.filter((services) => services.has(specs));
      // The first ones where they are free: they are those that can be looked at afterwards.
      const found = ready.find((services) => services === this.#options.first) ?? ready[0] ?? this.#free.at(-1);
      if (!found) {
        await this.#untilFreed(specs, signal);
        continue;
      }
      this.#free.splice(this.#free.indexOf(found), 1);
      if (ready.includes(found) || (await this.#start(found, specs, signal))) return found;
    }
  }

  release(services: ServerSet): void {
    this.#free.push(services);
    this.#freed.resolve();
    this.#freed = Promise.withResolvers();
  }

  /** Gives up the servers that are still starting; resolves when nothing is left of them. */
  async cancelStarts(): Promise<void> {
    this.#starting.abort();
    this.#starting = new AbortController();
    await Promise.all(this.#starts);
  }

  /** Stops the servers that are not the first. */
  async close(): Promise<void> {
    const cancelled = this.cancelStarts();
    const idle = this.#free.filter((services) => services !== this.#options.first);
    this.#free.splice(0, this.#free.length, ...this.#free.filter((services) => !idle.includes(services)));
    await Promise.all([cancelled, ...idle.map((services) => this.#drop(services))]);
  }

  async #untilFreed(specs: readonly ServerSpec[], signal: AbortSignal): Promise<void> {
    this.#takers += 1;
    if (this.#starts.size < this.#takers && this.size < this.most) {
      const start = this.#add(specs, this.#starting.signal).finally(() => this.#starts.delete(start));
      this.#starts.add(start);
    }
    await unlessAborted(signal, this.#freed.promise).finally(() => this.#takers--);
  }

  async #add(specs: readonly ServerSpec[], signal: AbortSignal): Promise<void> {
    const services = this.#options.more();
    this.#made.add(services);
    try {
      if (!(await this.#start(services, specs, signal))) return;
      await (signal.aborted ? this.#drop(services) : this.release(services));
    } catch (error) {
      if (!signal.aborted) this.#options.log(String(error));
    }
  }

  /** Resolves with whether they run; if not, there are no more sets from now on than are left. */
  async #start(services: ServerSet, specs: readonly ServerSpec[], signal: AbortSignal): Promise<boolean> {
    const { first, another, log } = this.#options;
    try {
      await services.start(services.runtime ?? (await another()), specs, signal, () => {});
      return true;
    } catch (error) {
      if (services === first) this.release(first);
      else await this.#drop(services);
      signal.throwIfAborted();
      if (services === first) throw error;
      this.#most = this.size;
      log(`No more than ${this.#most} runs go side by side: ${error}`);
      return false;
    }
  }

  #drop(services: ServerSet): Promise<void> {
    this.#made.delete(services);
    return services.close();
  }
}
