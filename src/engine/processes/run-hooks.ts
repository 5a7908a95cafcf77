/** Prepares the driver hooks for a run's programs, and owns the folder in which the programs report source lines. */

import { removeFolder, temporaryFolder } from '../../common/platform/processes/owned-resources.ts';
import type { ProgramHooks } from '../../common/protocol/client-messages.ts';
import { commandOf, isModule } from '../../common/workspace/programming-languages.ts';
import { installProgramHooks } from '../../servers/driver-hooks/program-hooks.ts';
import type { ProcessOptions } from './process-allocator.ts';
import type { ProcessSpec } from './process-spec.ts';

const needsHooks = ({ file, hooks = true }: ProcessSpec): boolean => hooks && !isModule(file);

export class RunHooks {
  #folder: string | undefined;
  readonly #byFile = new Map<string, ProgramHooks>();

  /**
   * A program whose hooks cannot be installed runs without them.
   * @throws the signal's abort reason.
   */
  async prepare(
    processes: readonly ProcessSpec[],
    { signal, log }: Pick<ProcessOptions, 'signal' | 'log'>,
  ): Promise<void> {
    for (const file of new Set(processes.filter(needsHooks).map((process) => process.file))) {
      try {
        const hooks = await installProgramHooks(commandOf(file), signal);
        this.#folder ??= await temporaryFolder('lines');
        this.#byFile.set(file, { ...hooks, folder: this.#folder });
      } catch (error) {
        signal.throwIfAborted();
        log(`The program will not report source lines. ${error instanceof Error ? error.message : error}`);
      }
    }
  }

  of(process: ProcessSpec): ProgramHooks | undefined {
    return needsHooks(process) ? this.#byFile.get(process.file) : undefined;
  }

  /** Call it after the programs have exited. */
  async close(): Promise<void> {
    if (this.#folder) await removeFolder(this.#folder);
  }
}
