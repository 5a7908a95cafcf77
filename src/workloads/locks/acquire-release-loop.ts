/** One client's acquire, work and release loop in a lock search. */
import type { ClientHandle, Stage } from '../../engine/stage/stage.ts';
import type { Completion } from '../../protocol/history.ts';

/** How often each client takes the lock; others go on until all have, so that who comes late meets rivals, but not for ever. */
export const rounds = { least: 2, most: 6 };

/** What one has to do under the lock. */
export interface Task {
  /** How long it takes, ms. */
  readonly ms: number;
  /** Length of the lease that is asked for, ms; 0: the lock has none. */
  readonly lease: number;
}

interface LockLoopOptions {
  readonly client: ClientHandle;
  readonly tasks: readonly Task[];
  readonly writes: boolean;
  /** Asked when it has the lock: so long it works at the least, ms. */
  atLeast?(process: string): number;
}

/** What one client does: it takes the lock, works and gives it back, again and again. */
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

  /** Whether it has done its part, or never will. */
  get isFinished(): boolean {
    return !this.#alive || this.#taken >= rounds.least;
  }

  /** @param done whether all have done their parts */
  async run(done: () => boolean): Promise<void> {
    for (const task of this.#options.tasks) {
      if (done()) return;
      await this.#do(task);
    }
  }

  /** Does the last of its tasks once more. */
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

  /** How an operation ended; undefined: it did not, or there is nobody to ask. */
  async #attempt(operation: string, value?: number | string): Promise<Completion['type'] | undefined> {
    if (!this.#alive || this.#stage.signal.aborted) return undefined;
    const end = await this.#options.client.invoke(operation, this.#key, value).done.catch(() => undefined);
    return end?.type;
  }
}
