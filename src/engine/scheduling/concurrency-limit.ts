/** Limits the number of parallel runs. Admits another run while there is spare CPU and scheduling lag stays low. */
import { availableParallelism, cpus, totalmem } from 'node:os';
import type { EngineSize } from '../../servers/runtimes/runtime.ts';

/**
 * Maximum acceptable scheduling lag in milliseconds. This limit is far below the lease durations and timeouts that labs
 * use.
 */
export const maxLag = 200;
/**
 * How often CPU usage is sampled while a run is queued, in milliseconds. The interval is long enough to reflect the
 * load from the most recently started run.
 */
export const loadSampleInterval = 150;
/** Maximum runs per processor. Runs spend most of their time waiting, so one processor can handle several. */
const maxRunsPerCpu = 8;
/** Memory needed for a run and its servers, in bytes. The worst case is three Java servers. */
const memoryPerRun = 1.2 * 2 ** 30;
/**
 * The number of idle processors needed to start another run. `run` applies if servers are already available, and
 * `servers` applies if new servers must be started.
 */
const spare = { run: 0.2, servers: 0.75 };

export interface Machine {
  readonly processors: number;
  /** Returns the available memory in bytes while this number of runs is in progress. */
  memory(running: number): number;
  /**
   * Starts measuring CPU usage. Returns a function that reports the average number of idle processors since the
   * measurement began.
   */
  idle(): () => number;
}

const idleTime = (): number => cpus().reduce((sum, { times }) => sum + times.idle, 0);

/**
 * Returns the available memory in bytes. On macOS, libuv before 1.52 counts only unused pages, and the system keeps few
 * of those. The estimate there is that the runs may use half of the memory.
 * Source: https://github.com/libuv/libuv/issues/3897
 */
function availableMemory(running: number): number {
  const [major = 0, minor = 0] = process.versions.uv.split('.').map(Number);
  const isUnderstated = process.platform === 'darwin' && major === 1 && minor < 52;
  return Math.max(process.availableMemory(), isUnderstated ? totalmem() / 2 - running * memoryPerRun : 0);
}

export const thisMachine: Machine = {
  processors: availableParallelism(),
  memory: availableMemory,
  idle() {
    const [began, before] = [performance.now(), idleTime()];
    return () => (idleTime() - before) / (performance.now() - began);
  },
};

/**
 * Returns how many sets of `servers` servers fit on a container engine. The host's idle processors say nothing about an
 * engine that has fewer of them, so that engine gets one set for each.
 */
export function setsThatFit(engine: EngineSize, host: Machine, servers: number): number {
  const byMemory = Math.floor(engine.memory / (memoryPerRun * Math.min(1, servers / 3)));
  return Math.max(1, engine.processors < host.processors ? Math.min(engine.processors, byMemory) : byMemory);
}

/** The machine's load at the time a run requests admission. */
export interface Load {
  readonly running: number;
  /** The average number of idle processors in the latest sample. */
  readonly idle: number;
  /** Whether an unused server set is available. */
  readonly hasServers: boolean;
}

export class ConcurrencyLimit {
  readonly #machine: Machine;
  /**
   * The maximum number of parallel runs. This limit is lowered when scheduling lag is high. Counting idle processors is
   * not enough, because a container with a CPU quota may be unable to use all of them.
   */
  #limit: number;

  constructor(machine: Machine) {
    this.#machine = machine;
    this.#limit = machine.processors * maxRunsPerCpu;
  }

  /** The number of runs allowed regardless of CPU load. */
  get least(): number {
    return Math.min(this.#machine.processors, Math.floor(this.#limit));
  }

  /** Returns whether another run may start. */
  admits({ running, idle, hasServers }: Load): boolean {
    if (running === 0) return true;
    if (running + 1 > this.#limit || this.#machine.memory(running) < memoryPerRun) return false;
    return running < this.least || idle >= (hasServers ? spare.run : spare.servers);
  }

  /**
   * Adjusts the limit after a run ends.
   * @param late The run's worst scheduling lag, in milliseconds.
   * @param others The number of other runs in progress.
   */
  ended(late: number, others: number): void {
    if (late > maxLag) this.#limit = Math.max(1, Math.min(this.#limit - 1, others));
    else if (late <= maxLag / 2) this.#limit = Math.min(this.#machine.processors * maxRunsPerCpu, this.#limit + 0.5);
  }
}
