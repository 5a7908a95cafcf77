/** How many runs go side by side: one more whenever the processors have time left, as long as all get their turns in time. */
import { availableParallelism, cpus } from 'node:os';

/** A run may wait for a turn for so long, ms: its leases and limits are many times that. */
export const maxLag = 200;
/** The processors are looked at so often while a run waits for its turn, ms: by then the last one to begin shows in their load. */
export const loadSampleInterval = 150;
/** Runs wait most of the time, so a processor carries more than one; not more than so many. */
const mostEach = 8;
/** What a run with its servers may take of the machine's memory, bytes: three servers on Java are the largest. */
const memoryEach = 1.2 * 2 ** 30;
/** So many processors are idle before one more run begins: on servers that are there, and on ones that have to be started. */
const spare = { run: 0.2, servers: 0.75 };

export interface Machine {
  readonly processors: number;
  /** Bytes that are left. */
  memory(): number;
  /** Begins to measure. What it returns tells how many processors have been idle since, on average. */
  idle(): () => number;
}

const idleTime = (): number => cpus().reduce((sum, { times }) => sum + times.idle, 0);

export const thisMachine: Machine = {
  processors: availableParallelism(),
  memory: () => process.availableMemory(),
  idle() {
    const [began, before] = [performance.now(), idleTime()];
    return () => (idleTime() - before) / (performance.now() - began);
  },
};

/** What is going on when a run asks whether it may begin. */
export interface Load {
  readonly running: number;
  /** Processors that have been idle since the last run began. */
  readonly idle: number;
  /** Whether there are servers that nobody uses. */
  readonly hasServers: boolean;
}

export class ConcurrencyLimit {
  readonly #machine: Machine;
  /** Idle processors are not always ours to have, as in a container with a quota: this is found by runs that came late. */
  #limit: number;

  constructor(machine: Machine) {
    this.#machine = machine;
    this.#limit = machine.processors * mostEach;
  }

  /** So many may run, however busy the machine looks. */
  get least(): number {
    return Math.min(this.#machine.processors, Math.floor(this.#limit));
  }

  /** Whether one more may begin. */
  admits({ running, idle, hasServers }: Load): boolean {
    if (running === 0) return true;
    if (running + 1 > this.#limit || this.#machine.memory() < memoryEach) return false;
    return running < this.least || idle >= (hasServers ? spare.run : spare.servers);
  }

  /**
   * A run has ended.
   * @param late the latest turn in it came so much too late, ms
   * @param others so many went beside it
   */
  ended(late: number, others: number): void {
    if (late > maxLag) this.#limit = Math.max(1, Math.min(this.#limit - 1, others));
    else if (late <= maxLag / 2) this.#limit = Math.min(this.#machine.processors * mostEach, this.#limit + 0.5);
  }
}
