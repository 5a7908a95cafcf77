/** A pool of server sets, one for each parallel run. The pool grows when all sets are in use. */

import { unlessAborted } from '../../common/platform/timeouts.ts';
import type { Runtime } from '../../servers/runtimes/runtime.ts';
import type { ServerSet } from '../servers/server-set.ts';
import type { ServerSpec } from '../servers/server-spec.ts';
import { type Machine, setsThatFit } from './concurrency-limit.ts';

export interface ServerPoolOptions {
  readonly machine: Machine;
  /**
   * The primary server set, which is used for the run shown in the panel. Background runs also use it when it is free.
   */
  readonly first: ServerSet;
  /** Creates an additional server set, which does not report status changes. */
  more(): ServerSet;
  /** Creates a runtime for a server set that has none. All sets use the same kind of runtime. */
  another(): Promise<Runtime>;
  log(line: string): void;
}

export class ServerPool {
  readonly #options: ServerPoolOptions;
  readonly #free: ServerSet[];
  /** The additional server sets, including any that are still starting. */
  readonly #made = new Set<ServerSet>();
  readonly #starts = new Set<Promise<void>>();
  #starting = new AbortController();
  /** The number of runs waiting for servers. */
  #takers = 0;
  #freed = Promise.withResolvers<void>();
  /** The maximum number of server sets. This limit is lowered when a set fails to start. */
  #capacity = Number.POSITIVE_INFINITY;
  /** The number of servers that the latest run needed. */
  #servers = 1;

  constructor(options: ServerPoolOptions) {
    this.#options = options;
    this.#free = [options.first];
  }

  /** The current number of server sets. */
  get size(): number {
    return this.#made.size + 1;
  }

  /** The maximum number of server sets. It is 1 for external servers, and depends on the engine for containers. */
  get capacity(): number {
    const { kind, engineSize } = this.#options.first.runtime ?? {};
    if (kind === 'external') return 1;
    if (!engineSize) return this.#capacity;
    return Math.min(this.#capacity, setsThatFit(engineSize, this.#options.machine, this.#servers));
  }

  /**
   * Acquires a server set that contains the specified servers. If all sets are in use, this method starts a new set.
   * Startup can take longer than a run, so the caller receives whichever set becomes available first.
   * @throws The runtime's error if the primary set cannot start.
   * @throws The signal's reason if the signal is aborted.
   */
  async take(specs: readonly ServerSpec[], signal: AbortSignal): Promise<ServerSet> {
    this.#servers = specs.length;
    for (;;) {
      const ready = this.#free.filter((services) => services.has(specs));
      // Prefer the primary server set, because the user can inspect those servers after the run.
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

  /** Cancels any server startups that are in progress. Resolves when cleanup has finished. */
  async cancelStarts(): Promise<void> {
    this.#starting.abort();
    this.#starting = new AbortController();
    await Promise.all(this.#starts);
  }

  /** Stops all idle server sets except the primary set. */
  async close(): Promise<void> {
    const cancelled = this.cancelStarts();
    const idle = this.#free.filter((services) => services !== this.#options.first);
    this.#free.splice(0, this.#free.length, ...this.#free.filter((services) => !idle.includes(services)));
    await Promise.all([cancelled, ...idle.map((services) => this.#drop(services))]);
  }

  async #untilFreed(specs: readonly ServerSpec[], signal: AbortSignal): Promise<void> {
    this.#takers += 1;
    if (this.#starts.size < this.#takers && this.size < this.capacity) {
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

  /**
   * Starts a server set and returns true on success. If an additional set fails to start, it is discarded and the pool
   * stops growing.
   */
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
      this.#capacity = this.size;
      log(`Limiting parallel runs to ${this.#capacity}: ${error}`);
      return false;
    }
  }

  #drop(services: ServerSet): Promise<void> {
    this.#made.delete(services);
    return services.close();
  }
}
