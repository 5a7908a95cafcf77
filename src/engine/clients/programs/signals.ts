/**
 * Tracks the programs started by this process, so that freezing or killing this process also freezes or kills the
 * programs.
 */
import type { ChildProcess } from 'node:child_process';

export const runningPrograms = new Set<ChildProcess>();

const isWindows = process.platform === 'win32';

/**
 * Pauses, resumes or kills the programs. On Windows, only SIGKILL is sent. Pausing is not supported there, and even
 * SIGCONT would kill the program.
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
