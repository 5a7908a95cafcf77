/**
 * Finds child processes that are still running after their client has exited. An inherited environment variable
 * identifies these processes.
 */
import { killMarked } from '../../common/platform/processes/marked-processes.ts';

/** The environment variable that marks a client and all of its descendants. */
export const markVariable = 'DISTRIBUTED_LAB_RUN';

/** Kills every process whose {@link markVariable} value starts with `mark`. */
export async function killOrphanProcesses(mark: string): Promise<void> {
  await killMarked(`${markVariable}=${mark}`);
}
