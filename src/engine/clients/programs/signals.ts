/**
 * Tracks the programs started by this process, so that freezing or killing this process also freezes or kills the
 * programs.
 */
import type { ChildProcess } from 'node:child_process';
import { signalGroup } from '../../../common/platform/processes/start-process.ts';

export const runningPrograms = new Set<ChildProcess>();

/**
 * Pauses, resumes or kills the programs. On Windows, only SIGKILL is sent. Pausing is not supported there, and even
 * SIGCONT would kill the program.
 * Source: https://nodejs.org/api/process.html#signal-events
 */
export function signalPrograms(signal: 'SIGSTOP' | 'SIGCONT' | 'SIGKILL'): void {
  for (const program of runningPrograms) {
    signalGroup(program, signal);
    if (signal === 'SIGKILL') program.kill(signal);
  }
}
