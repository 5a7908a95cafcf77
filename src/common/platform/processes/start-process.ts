/** Starts a child process without a shell or a console window, and reads its output. */
import { type ChildProcess, type SpawnOptions, spawn } from 'node:child_process';
import { createInterface } from 'node:readline';
import type { Readable } from 'node:stream';

export interface ProcessOptions extends Pick<SpawnOptions, 'cwd' | 'env' | 'signal' | 'uid' | 'gid'> {
  /** A separate process group keeps Ctrl+C from reaching the process, and lets a signal reach its children. */
  readonly hasOwnGroup?: boolean;
  readonly hasInput?: boolean;
  /** Pass `cross-spawn` if the command may be a Windows script, such as `npm.cmd`. */
  readonly launch?: (command: string, args: readonly string[], options: SpawnOptions) => ChildProcess;
  /** Receives each line of the standard output and the standard error. */
  readonly onLine?: (line: string, isStdout: boolean) => void;
}

export function startProcess(
  command: string,
  args: readonly string[],
  { hasOwnGroup, hasInput, launch = spawn, onLine, ...options }: ProcessOptions,
): ChildProcess {
  const child = launch(command, args, {
    ...options,
    detached: hasOwnGroup && process.platform !== 'win32',
    windowsHide: true,
    stdio: [hasInput ? 'pipe' : 'ignore', 'pipe', 'pipe'],
  });
  if (onLine)
    for (const input of outputsOf(child))
      createInterface({ input }).on('line', (line) => onLine(line, input === child.stdout));
  return child;
}

/** A process has no streams if the system has run out of file descriptors. */
export const outputsOf = ({ stdout, stderr }: ChildProcess): Readable[] => [stdout, stderr].flatMap((one) => one ?? []);

/** Signals a process that has its own group, and its children. Does nothing on Windows, which has no process groups. */
export function signalGroup({ pid }: ChildProcess, signal: NodeJS.Signals): void {
  try {
    if (pid !== undefined && process.platform !== 'win32') process.kill(-pid, signal);
  } catch {
    // The group is already empty, or cannot be signaled.
  }
}
