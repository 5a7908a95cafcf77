/** Prepares the driver hooks for a run's programs, and owns the folder in which the programs report source lines. */
import { removeFolder, temporaryFolder } from '../../platform/processes/owned-resources.ts';
import { isModule } from '../../platform/programming-languages.ts';
import type { ProgramHooks } from '../../protocol/client-messages.ts';
import type { ProcessOptions } from './process-allocator.ts';
import type { ProcessSpec } from './process-spec.ts';

const needsHooks = ({ file, hooks = true }: ProcessSpec): boolean => hooks && !isModule(file);

export class RunHooks {
  #folder: string | undefined;
  readonly #byFile = new Map<string, ProgramHooks>();

  /** Does nothing if the run has no programs. */
  async prepare(processes: readonly ProcessSpec[], _: Pick<ProcessOptions, 'signal' | 'log'>): Promise<void> {
    for (const file of new Set(processes.filter(needsHooks).map((process) => process.file))) {
      this.#folder ??= await temporaryFolder('lines');
      this.#byFile.set(file, { folder: this.#folder, arguments: [], environment: {} });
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
