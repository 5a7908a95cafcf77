/** The client processes of one run: where each comes from, and what becomes of it afterwards. */

import { randomBytes } from 'node:crypto';
import { isModule } from '../../platform/programming-languages.ts';
import type { LoadOptions } from './client-config.ts';
import { ClientProcess } from './client-process.ts';
import { killOrphanProcesses } from './orphan-processes.ts';
import type { ProcessPool } from './process-pool.ts';
import type { ProcessSpec } from './process-spec.ts';

export interface ProcessOptions extends Pick<LoadOptions, 'plan' | 'debug'> {
  /** Pools of reusable processes, for trusted code and for the code being searched. Other processes are forked for this run. */
  readonly kept?: { readonly trusted: ProcessPool; readonly searched?: ProcessPool | undefined } | undefined;
  /** Ends the run at once. Its reason becomes the verdict. */
  readonly signal: AbortSignal;
  log(line: string): void;
}

export class ProcessAllocator {
  readonly #options: ProcessOptions;
  readonly #mark = randomBytes(12).toString('hex');
  /** Each with where it is kept afterwards, if it is. */
  readonly #all = new Map<ClientProcess, ProcessPool | undefined>();
  /** Whether code that is not ours runs under this run's mark. */
  #mayHaveOrphans = false;
  #isOver = false;

  constructor(options: ProcessOptions) {
    this.#options = options;
  }

  /** A process for these clients: one that was kept, or a new one. */
  take(participants: readonly ProcessSpec[]): ClientProcess {
    const { plan, debug, kept } = this.#options;
    const watchdog = debug !== undefined || participants.some(({ trusted }) => !trusted);
    const isProgram = plan.processes.some(({ file }) => !isModule(file));
    const isUnderTest = participants.every(({ fixture }) => !fixture);
    const keeper = watchdog ? (isUnderTest ? kept?.searched : undefined) : isProgram ? undefined : kept?.trusted;
    const mark = keeper?.mark ?? this.#mark + randomBytes(4).toString('hex');
    const taken = keeper?.take() ?? new ClientProcess(mark, watchdog);
    this.#all.set(taken, keeper);
    this.#mayHaveOrphans ||= !keeper && (watchdog || isProgram);
    // A program dies with its client; what is left after that goes with the run.
    if (isProgram) taken.exited.then(() => (this.#isOver ? undefined : killOrphanProcesses(mark))).catch(() => {});
    return taken;
  }

  /** Ends all, and what they have started; resolves when the last is gone. Some are kept instead, unless the run was aborted. */
  async end(): Promise<void> {
    const { signal, log } = this.#options;
    this.#isOver = true;
    await Promise.all(
      [...this.#all].map(([one, keeper]) => (keeper && !signal.aborted ? void keeper.keep(one) : one.kill())),
    );
    if (!this.#mayHaveOrphans) return;
    await killOrphanProcesses(this.#mark).catch((error) => log(`what clients started could not be ended: ${error}`));
  }
}
