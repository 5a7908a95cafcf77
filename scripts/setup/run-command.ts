import { spawn } from 'node:child_process';
import { killTree } from '../../src/common/platform/processes/process-tree.ts';
import { interrupted, onExit } from './cleanup-on-exit.ts';

export interface RunOptions {
  readonly cwd?: string;
  /** Variables to add to the inherited environment. */
  readonly env?: NodeJS.ProcessEnv;
  /** Timeout in milliseconds. By default, there is none. */
  readonly limit?: number;
  /** Called with each line of output as it arrives. */
  readonly line?: (line: string) => void;
  /**
   * Whether to attach the command to the terminal so that it can prompt, as sudo does. Its output is then not captured.
   */
  readonly terminal?: boolean;
  /** Whether this is a cleanup command, which runs even after the script is interrupted. */
  readonly undoing?: boolean;
}

/** The error for a failed command. The message includes the last lines of its output. */
export class CommandFailed extends Error {
  readonly output: string;

  constructor(command: string, how: string, output: string) {
    const lines = output.trimEnd().split('\n').slice(-20);
    super([`${command}: ${how}`, ...lines.map((line) => `    ${line}`)].join('\n'));
    this.name = 'CommandFailed';
    this.output = output;
  }
}

/**
 * Runs a command and returns its output. The command and its children are killed if this process exits first.
 * @throws CommandFailed if the command cannot be started, exits with a nonzero code or times out.
 */
export function run(command: string, args: readonly string[], options: RunOptions = {}): Promise<string> {
  const { cwd, env, limit, line, terminal, undoing } = options;
  const shown = [command, ...args].join(' ').slice(0, 160);
  return new Promise((resolve, reject) => {
    if (interrupted.aborted && !undoing) {
      reject(interrupted.reason);
      return;
    }
    const child = spawn(command, args, {
      cwd,
      env: { ...process.env, ...env },
      stdio: terminal ? 'inherit' : ['ignore', 'pipe', 'pipe'],
      windowsHide: true,
    });
    let output = '';
    const collect = (chunk: string): void => {
      output = (output + chunk).slice(-1_000_000);
      if (line) for (const text of chunk.split(/[\r\n]+/)) if (text.trim()) line(text.trim());
    };
    child.stdout?.setEncoding('utf8').on('data', collect);
    child.stderr?.setEncoding('utf8').on('data', collect);

    const kill = async (): Promise<void> => {
      if (child.pid && child.exitCode === null && child.signalCode === null) await killTree(child.pid);
    };
    const timer = limit ? setTimeout(() => void kill(), limit) : undefined;
    // Keep the script from exiting until all of the command's processes are gone.
    const forget = onExit(kill);
    const settle = (how: string | undefined): void => {
      clearTimeout(timer);
      void forget();
      if (how === undefined) resolve(output);
      else reject(new CommandFailed(shown, how, output));
    };
    child.once('error', (error) => settle(error.message));
    child.once('close', (code, signal) =>
      settle(code === 0 ? undefined : signal ? `killed by ${signal}` : `exit code ${code}`),
    );
  });
}

/** Returns whether a command exits with code 0 within 10 s. */
export async function succeeds(command: string, args: readonly string[]): Promise<boolean> {
  return run(command, args, { limit: 10_000 }).then(
    () => true,
    () => false,
  );
}
