/** What is made of a main thread that is looked at every 50 ms: by a thread beside it, or by the lab process. */
import { readFileSync } from 'node:fs';
import { clientHeap, controlLine } from '../../protocol/client-control-channel.ts';

/** Time between two looks, ms. */
export const sampleInterval = 50;
/** A main thread that makes no turn for so long is paused, ms. */
const pauseThreshold = 250;
/** Memory of the whole process, bytes; its JavaScript heap has a lower limit of its own. */
export const memoryLimit = 640 * 2 ** 20;
/**
 * A main thread that has stood still for so long, ms, in a process of this size, bytes, is collecting garbage in a heap that is
 * full: V8 gives up in the end, but on a busy machine that can take longer than an endless loop is given.
 */
const struggle = { time: 2500, memory: (clientHeap + 40) * 2 ** 20 };

export class HealthCheck {
  readonly #notify: (line: 'paused' | 'resumed' | 'memory') => void;
  #turns = -1;
  #still = 0;
  #paused = false;

  /** @param notify called when the main thread stands still by itself, runs again, or when the process has too much memory */
  constructor(notify: (line: 'paused' | 'resumed' | 'memory') => void) {
    this.#notify = notify;
  }

  /**
   * @param turns grows with the turns of the main thread
   * @param frozen whether it stands still because it was told to
   * @param memory of the process, bytes
   */
  sample(turns: number, frozen: boolean, memory: number): void {
    this.#still = frozen || turns !== this.#turns ? 0 : this.#still + sampleInterval;
    this.#turns = turns;
    if (this.#paused !== this.#still >= pauseThreshold) {
      this.#paused = !this.#paused;
      this.#notify(this.#paused ? controlLine.paused : controlLine.resumed);
    }
    if (memory > (this.#still >= struggle.time ? struggle.memory : memoryLimit)) this.#notify(controlLine.memory);
  }
}

/** Bytes; 0: it has ended, or the system is no Linux. */
export function memoryOf(pid: number): number {
  try {
    return Number(/^VmRSS:\s+(\d+) kB/m.exec(readFileSync(`/proc/${pid}/status`, 'latin1'))?.[1] ?? 0) * 1024;
  } catch {
    return 0;
  }
}
