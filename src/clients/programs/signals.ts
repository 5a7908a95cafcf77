/** The programs of this process, for what strikes it to strike them. */
import type { ChildProcess } from 'node:child_process';

export const runningPrograms = new Set<ChildProcess>();

const isWindows = process.platform === 'win32';

/**
 * Stops all of them, has them go on, or ends them. Windows can only end them, and takes SIGCONT for that as well.
 * Source: https://nodejs.org/api/process.html#signal-events
 */
export function signalPrograms(
  signal: 'SIGSTOP' | 'SIGCONT' | 'SIGKILL',
  programs: Iterable<ChildProcess> = runningPrograms,
): void {
  if (isWindows && signal !== 'SIGKILL') return;
  for (const { pid } of programs) {
    try {
      // With all that it has started.
      if (pid !== undefined) process.kill(isWindows ? pid : -pid, signal);
    } catch {
      // It has ended, or cannot be stopped here.
    }
  }
}
