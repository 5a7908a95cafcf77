/** Tracks a session's runs and searches, so that it can cancel them and wait for them to end. */

import type { HumanError } from '../../common/text/errors.ts';
import { extensionOf, languages } from '../../common/workspace/programming-languages.ts';
import type { Code } from '../lookup.ts';

export interface TaskOptions {
  /**
   * Returns the program to run in place of a client's file. If this option is omitted, interpreters are looked up on
   * the PATH.
   */
  withInterpreter?(file: string, signal: AbortSignal): Promise<string>;
}

export type Task<T> = (code: Code, signal: AbortSignal) => Promise<T>;

export class SessionTasks {
  readonly #options: TaskOptions;
  #cancellation = new AbortController();
  readonly #pending = new Set<Promise<unknown>>();

  constructor(options: TaskOptions) {
    this.#options = options;
  }

  get isIdle(): boolean {
    return this.#pending.size === 0;
  }

  /** Starts a task immediately, unless an interpreter has to be located first. */
  async start<T>(code: Code, signal: AbortSignal, task: Task<T>): Promise<T> {
    const { withInterpreter } = this.#options;
    const runSignal = AbortSignal.any([signal, this.#cancellation.signal]);
    const run = async (): Promise<T> => {
      if (!withInterpreter || !languages.includes(extensionOf(code.file))) return task(code, runSignal);
      const file = await withInterpreter(code.file, runSignal);
      runSignal.throwIfAborted();
      return task({ ...code, file }, runSignal);
    };
    const running = run();
    this.#pending.add(running);
    try {
      return await running;
    } finally {
      this.#pending.delete(running);
    }
  }

  cancel(reason: HumanError): void {
    this.#cancellation.abort(reason);
    this.#cancellation = new AbortController();
  }

  async ended(): Promise<void> {
    await Promise.allSettled(this.#pending);
  }
}
