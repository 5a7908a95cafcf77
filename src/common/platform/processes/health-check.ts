import { clientHeap, controlLine } from '../../protocol/client-control-channel.ts';
import { readSystemFile } from './procfs.ts';

/** Interval between samples in milliseconds. */
export const sampleInterval = 50;
/** Time without a heartbeat after which the main thread counts as paused, in milliseconds. */
const pauseThreshold = 250;
/** Memory limit for the whole process, in bytes. The JavaScript heap has its own, lower limit. */
export const memoryLimit = 640 * 2 ** 20;
/**
 * Thresholds for detecting garbage collection thrashing on a full heap. Both the stall duration (milliseconds) and the
 * process size (bytes) must reach their thresholds. V8 eventually aborts such a process, but on a busy machine the
 * infinite loop timeout could expire first.
 */
const thrashing = { time: 2500, memory: (clientHeap + 40) * 2 ** 20 };

export class HealthCheck {
  readonly #notify: (line: 'paused' | 'resumed' | 'memory') => void;
  #turns = -1;
  #stalledFor = 0;
  #paused = false;

  /**
   * @param notify called when the main thread stalls unexpectedly or resumes, or when the process uses too much memory
   */
  constructor(notify: (line: 'paused' | 'resumed' | 'memory') => void) {
    this.#notify = notify;
  }

  /**
   * @param turns the main thread's heartbeat counter
   * @param frozen whether the process is frozen by an injected fault
   * @param memory the process's memory use in bytes
   */
  sample(turns: number, frozen: boolean, memory: number): void {
    this.#stalledFor = frozen || turns !== this.#turns ? 0 : this.#stalledFor + sampleInterval;
    this.#turns = turns;
    if (this.#paused !== this.#stalledFor >= pauseThreshold) {
      this.#paused = !this.#paused;
      this.#notify(this.#paused ? controlLine.paused : controlLine.resumed);
    }
    if (memory > (this.#stalledFor >= thrashing.time ? thrashing.memory : memoryLimit))
      this.#notify(controlLine.memory);
  }
}

/** Returns a process's resident memory in bytes, or 0 if it has exited or the system is not Linux. */
export function memoryOf(pid: number): number {
  return Number(/^VmRSS:\s+(\d+) kB/m.exec(readSystemFile(`/proc/${pid}/status`))?.[1] ?? 0) * 1024;
}
