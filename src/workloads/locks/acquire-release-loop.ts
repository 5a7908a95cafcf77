/**
 * The client loop for a lock's fault search. Each client repeatedly acquires the lock, does some work and releases the
 * lock.
 */
import type { ClientHandle, Stage } from '../../engine/stage/stage.ts';
import type { Completion } from '../../protocol/history.ts';

/**
 * The minimum and maximum number of rounds per client. Fast clients run extra rounds until every client has reached the
 * minimum. The extra rounds ensure that slow clients still face contention.
 */
export const rounds = { least: 2, most: 6 };

/** The work that a client does while holding the lock. */
export interface Task {
  /** Duration in milliseconds. */
  readonly ms: number;
  /** Requested lease duration in milliseconds, or 0 if the lock has no lease. */
  readonly lease: number;
}

interface LockLoopOptions {
  readonly client: ClientHandle;
  readonly tasks: readonly Task[];
  readonly writes: boolean;
  /**
   * Returns the minimum work duration in milliseconds. The loop calls this function each time the client acquires the
   * lock.
   */
  atLeast?(process: string): number;
}

/** Makes one client repeatedly acquire the lock, work and release the lock. */
export class LockLoop {
  readonly #stage: Stage;
  readonly #key: string;
  readonly #options: LockLoopOptions;
  #alive = true;
  #taken = 0;

  constructor(stage: Stage, key: string, options: LockLoopOptions) {
    this.#stage = stage;
    this.#key = key;
    this.#options = options;
    stage.listen((event) => {
      if (event.type === 'life' && event.of === options.client.name && event.phase === 'exit') this.#alive = false;
    });
  }

  /** Whether the client has finished its minimum number of rounds or has exited. */
  get isFinished(): boolean {
    return !this.#alive || this.#taken >= rounds.least;
  }

  /** Runs the tasks in order, stopping early when `done` reports that all clients have finished. */
  async run(done: () => boolean): Promise<void> {
    for (const task of this.#options.tasks) {
      if (done()) return;
      await this.#do(task);
    }
  }

  /** Acquires the lock, runs the last task in the list and releases the lock. */
  async runOnce(): Promise<void> {
    const last = this.#options.tasks.at(-1);
    if (last) await this.#do(last);
  }

  async #do({ ms, lease: asked }: Task): Promise<void> {
    const { client, writes, atLeast } = this.#options;
    if ((await this.#attempt('acquire', asked)) === 'ok') {
      await this.#attempt('work', Math.max(ms, atLeast?.(client.name) ?? 0));
      if (writes) await this.#attempt('write', `${client.name}’s ${this.#taken + 1}`);
      await this.#attempt('release');
    }
    this.#taken += 1;
  }

  /** Runs an operation and returns its outcome, or undefined if it did not complete or the client has exited. */
  async #attempt(operation: string, value?: number | string): Promise<Completion['type'] | undefined> {
    if (!this.#alive || this.#stage.signal.aborted) return undefined;
    const end = await this.#options.client.invoke(operation, this.#key, value).done.catch(() => undefined);
    return end?.type;
  }
}
