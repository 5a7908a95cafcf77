/** Processes that a client's code has started and that have outlived it: found by a mark in their environment. */
import { execFile } from 'node:child_process';
import { readdirSync, readFileSync } from 'node:fs';
import { promisify } from 'node:util';

/** Variable that a client and all that it starts have in their environment. */
export const markVariable = 'DISTRIBUTED_LAB_RUN';

/** More than a process that makes others as fast as it can gets away with. */
const rounds = 10;

/**
 * Ends every process whose mark begins so. A process that has been cut off from its parent keeps its environment.
 * Windows tells no environment of a process: there, what a client starts ends with it or is the learner's to end.
 */
export async function endStrays(mark: string): Promise<void> {
  for (let round = 0; round < rounds; round++) {
    const strays = await marked(`${markVariable}=${mark}`);
    if (strays.length === 0) return;
    for (const pid of strays) {
      try {
        process.kill(pid, 'SIGKILL');
      } catch {
        // It has ended by itself.
      }
    }
  }
}

async function marked(entry: string): Promise<number[]> {
  if (process.platform === 'win32') return [];
  const pids = process.platform === 'linux' ? markedInProc(entry) : await markedInPs(entry);
  return pids.filter((pid) => pid !== process.pid);
}

function markedInProc(entry: string): number[] {
  return readdirSync('/proc').flatMap((name) => {
    if (!/^\d+$/.test(name)) return [];
    try {
      // A process that is ended but not yet reaped has an empty environment.
      return readFileSync(`/proc/${name}/environ`, 'latin1').includes(entry) ? [Number(name)] : [];
    } catch {
      return [];
    }
  });
}

async function markedInPs(entry: string): Promise<number[]> {
  const { stdout } = await promisify(execFile)('ps', ['-axEww', '-o', 'pid=,command='], { maxBuffer: 64 * 2 ** 20 });
  return stdout.split('\n').flatMap((line) => (line.includes(entry) ? [Number.parseInt(line, 10)] : []));
}
