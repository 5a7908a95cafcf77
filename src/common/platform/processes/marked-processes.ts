/**
 * Finds processes by a random marker in their environment. This method finds orphaned processes, and it never matches
 * an unrelated process that reuses a process ID.
 */

import { descendants } from './process-tree.ts';
import { listIds, readSystemFile } from './procfs.ts';
import { runCommand } from './run-command.ts';

/** Several rounds may be needed, because a process can spawn children just before it is killed. */
const maxRounds = 10;

/**
 * Kills every process whose environment contains `entry`. Does nothing on Windows, which does not expose environments.
 * @returns the number of marked processes
 */
export async function killMarked(entry: string): Promise<number> {
  const killed = new Set<number>();
  for (let round = 0; round < maxRounds; round++) {
    const pids = await marked(entry);
    if (pids.length === 0) break;
    // A child started with a custom environment may lack the marker, so also kill descendants and process groups.
    const children = await descendants(...pids);
    for (const target of [...pids.flatMap((pid) => [-pid, pid]), ...children]) {
      try {
        process.kill(target, 'SIGKILL');
      } catch {
        // The process has exited or is not a process group leader.
      }
    }
    for (const pid of pids) killed.add(pid);
  }
  return killed.size;
}

async function marked(entry: string): Promise<number[]> {
  if (process.platform === 'win32') return [];
  const pids = process.platform === 'linux' ? markedInProc(entry) : await markedInPs(entry);
  return pids.filter((pid) => pid > 1 && pid !== process.pid);
}

function markedInProc(entry: string): number[] {
  // A process that has exited but is not yet reaped has an empty environment.
  return listIds().filter((pid) => readSystemFile(`/proc/${pid}/environ`).includes(entry));
}

async function markedInPs(entry: string): Promise<number[]> {
  const { stdout } = await runCommand('ps', ['-axEww', '-o', 'pid=,command='], {
    maxBuffer: 64 * 2 ** 20,
    timeout: 5000,
  });
  return stdout.split('\n').flatMap((line) => (line.includes(entry) ? [Number.parseInt(line, 10)] : []));
}
