/**
 * The clock of a stepped run. It stops between moves and jumps over waits. Unlike a time skip, it also moves the history's
 * clock, so the checkers see an ordinary run. ZooKeeper sessions keep their heartbeats, and expire only by a move.
 */
import type { TimerMode } from '../../common/protocol/time-skips.ts';
import type { ClientClocks } from '../processes/client-clocks.ts';
import type { Recorder } from '../recording/recorder.ts';
import type { TimeSkipper } from './time-skipper.ts';

export class StepClock {
  /** The processes whose timers fire only when {@link advance} wakes them. */
  controlled: readonly string[] = [];
  readonly #time: TimeSkipper;
  readonly #clocks: ClientClocks;
  readonly #recorder: Recorder;
  #stoppedAt = 0;

  constructor(time: TimeSkipper, clocks: ClientClocks, recorder: Recorder) {
    this.#time = time;
    this.#clocks = clocks;
    this.#recorder = recorder;
  }

  /** Whether the servers' data can be aged. */
  get canAdvance(): boolean {
    return !this.#time.isDeclined;
  }

  /** Whether the clients' clocks and timers can be controlled as well. */
  get canStop(): boolean {
    return this.canAdvance && this.#time.canSkipTimers;
  }

  /** Unless {@link canStop} is true, this stops only the history's clock. */
  async stop(): Promise<void> {
    this.#stoppedAt = performance.now();
    if (this.canStop) await Promise.all([this.#setClients(0, () => 'held'), this.#time.servers.hold()]);
  }

  async resume(): Promise<void> {
    const ms = Math.ceil(this.#stoppedAt - performance.now());
    this.#recorder.shift(ms);
    if (this.canStop) await this.#time.servers.skip(ms, this.#clocks.skipped + ms);
    await this.#setClients(ms, this.#modes([]));
  }

  /** Moves all clocks forward, then fires the due timers of the `woken` processes. */
  async advance(ms: number, woken: readonly string[] = []): Promise<void> {
    if (ms > 0) {
      this.#recorder.shift(ms);
      await this.#setClients(ms, () => 'held');
      await this.#time.servers.skip(ms, this.#clocks.skipped);
    }
    await this.#setClients(0, this.#modes(woken));
  }

  #modes(woken: readonly string[]): (process: string) => TimerMode {
    return (process) => (!this.controlled.includes(process) ? 'running' : woken.includes(process) ? 'due' : 'held');
  }

  #setClients(ms: number, modeOf: (process: string) => TimerMode): Promise<void> {
    return this.#clocks.set(this.#recorder.epoch, this.canStop ? ms : 0, this.canStop ? modeOf : () => 'running');
  }
}
