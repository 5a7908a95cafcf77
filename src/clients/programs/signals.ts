/** Tracks the programs that this process has started, so that they are frozen or killed along with it. */
import type { ChildProcess } from 'node:child_process';

export const runningPrograms = new Set<ChildProcess>();

const isWindows = process.platform === 'win32';

/**
 * Pauses, resumes or kills the programs. Windows can only kill them, and would treat SIGCONT as a kill too.
 * Source: https://nodejs.org/api/process.html#signal-events
 */
export function signalPrograms(
  signal: 'SIGSTOP' | 'SIGCONT' | 'SIGKILL',
  programs: Iterable<ChildProcess> = runningPrograms,
): void {
  if (isWindows && signal !== 'SIGKILL') return;
  for (const { pid } of programs) {
    try {
      // A negative PID signals the whole process group.
      if (pid !== undefined) process.kill(isWindows ? pid : -pid, signal);
    } catch {
      // The program has already exited or cannot be signaled.
    }
  }
}
