/** Allocates a run's client processes, and kills them or returns them to a pool afterward. */

import { randomBytes } from 'node:crypto';
import { isModule } from '../../common/workspace/programming-languages.ts';
import type { LoadOptions } from './client-config.ts';
import { ClientProcess } from './client-process.ts';
import { killOrphanProcesses, markVariable } from './orphan-processes.ts';
import type { ProcessPool } from './process-pool.ts';
import type { ProcessSpec } from './process-spec.ts';

export interface ProcessOptions extends Pick<LoadOptions, 'debug'> {
  /**
   * Pools of reusable processes. `trusted` is for built-in code, and `searched` is for the code under test in a fault
   * search. All other code runs in a newly forked process.
   */
  readonly kept?: { readonly trusted: ProcessPool; readonly searched?: ProcessPool | undefined } | undefined;
  /** Aborts the run immediately. The abort reason is reported in the verdict. */
  readonly signal: AbortSignal;
  log(line: string): void;
}

interface AllocatedProcess {
  readonly client: ClientProcess;
  /** A program carries the mark of this run even if its adapter is pooled, so its descendants never outlive the run. */
  readonly environment: Readonly<Record<string, string>>;
  /** Whether the process only adapts a program, which later runs will start from it again. */
  readonly isRepeated: boolean;
  /** Kills the programs that the clients started. Call it when the clients exit. */
  killPrograms(): void;
}

const childMark = (mark: string): string => mark + randomBytes(4).toString('hex');

/** A program's host outlives the run, so it carries the mark of its adapter. */
function startClient(mark: string, watchdog: boolean, startsHosts: boolean): ClientProcess {
  const client = new ClientProcess(mark, watchdog);
  if (startsHosts) client.exited.then(() => killOrphanProcesses(mark)).catch(() => {});
  return client;
}

export class ProcessAllocator {
  readonly #options: ProcessOptions;
  readonly #mark = randomBytes(12).toString('hex');
  /** Maps each process in the run to its pool, or to undefined if the process is not reusable. */
  readonly #all = new Map<ClientProcess, ProcessPool | undefined>();
  /**
   * Whether this run has started an external program, or untrusted code outside a pool. Such code may leave child
   * processes behind.
   */
  #mayHaveOrphans = false;
  #isOver = false;

  constructor(options: ProcessOptions) {
    this.#options = options;
  }

  /** Returns a pooled or newly forked process for these clients. */
  take(participants: readonly ProcessSpec[]): AllocatedProcess {
    const { debug, kept } = this.#options;
    const watchdog = debug !== undefined || participants.some(({ trusted }) => !trusted);
    const isProgram = participants.some(({ file }) => !isModule(file));
    const isUnderTest = participants.every(({ fixture }) => !fixture);
    const pool = watchdog ? (isUnderTest ? kept?.searched : undefined) : isProgram ? undefined : kept?.trusted;
    const isRepeated = pool !== undefined && participants.every(({ file }) => !isModule(file));
    const mark = childMark(this.#mark);
    const client = pool?.take() ?? startClient(pool ? childMark(pool.mark) : mark, watchdog, isRepeated);
    this.#all.set(client, pool);
    this.#mayHaveOrphans ||= isProgram || (!pool && watchdog);
    // Any remaining processes are killed at the end of the run.
    const killPrograms = (): void => {
      if (isProgram && !this.#isOver) killOrphanProcesses(mark).catch(() => {});
    };
    return { client, environment: { [markVariable]: mark }, isRepeated, killPrograms };
  }

  /**
   * Kills all processes and their descendants, and waits for them to exit. Reusable processes return to their pool
   * instead, unless the run was aborted.
   */
  async end(): Promise<void> {
    const { signal, log } = this.#options;
    this.#isOver = true;
    await Promise.all(
      [...this.#all].map(([one, pool]) => (pool && !signal.aborted ? void pool.keep(one) : one.kill())),
    );
    if (!this.#mayHaveOrphans) return;
    await killOrphanProcesses(this.#mark).catch((error) =>
      log(`Could not kill the clients' child processes: ${error}`),
    );
  }
}
