/** Processes that a client's code has started and that have outlived it: found by a mark in their environment. */
import { killMarked } from '../../platform/processes/marked-processes.ts';

/** Variable that a client and all that it starts have in their environment. */
export const markVariable = 'DISTRIBUTED_LAB_RUN';

/** Kills every process whose mark starts with `mark`. */
export async function killOrphanProcesses(mark: string): Promise<void> {
  await killMarked(`${markVariable}=${mark}`);
}
