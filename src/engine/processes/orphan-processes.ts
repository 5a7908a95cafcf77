/** Finds child processes that outlived the client that started them, using a mark in their environment. */
import { killMarked } from '../../platform/processes/marked-processes.ts';

/** The environment variable that marks a client and all of its descendants. */
export const markVariable = 'DISTRIBUTED_LAB_RUN';

/** Kills every process whose mark starts with `mark`. */
export async function killOrphanProcesses(mark: string): Promise<void> {
  await killMarked(`${markVariable}=${mark}`);
}
