import { spawn } from 'node:child_process';
import { killTree } from '../../src/platform/processes/process-tree.ts';
import { interrupted, onExit } from './cleanup-on-exit.ts';

export interface RunOptions {
  readonly cwd?: string;
  /** Added to this process's environment. */
  readonly env?: NodeJS.ProcessEnv;
  /** ms; without it a command may take as long as it likes. */
  readonly limit?: number;
  /** Called with each line of output as it comes. */
  readonly line?: (line: string) => void;
  /** Gives the command the terminal, so that it can ask (sudo's password); its output is then not in the answer. */
  readonly terminal?: boolean;
  /** The command undoes something: it runs also when the script was interrupted. */
  readonly undoing?: boolean;
}

/** A command that did not end well; the message has the last lines of what it printed. */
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
 * Runs a command to its end and answers what it printed. It and its children end with this process.
 * @throws CommandFailed when it cannot be started, exits with another code than 0, or takes longer than its limit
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
    // The script does not exit before the last process of the command is gone.
    const forget = onExit(kill);
    const settle = (how: string | undefined): void => {
      clearTimeout(timer);
      void forget();
      if (how === undefined) resolve(output);
      else reject(new CommandFailed(shown, how, output));
    };
    child.once('error', (error) => settle(error.message));
    child.once('close', (code, signal) =>
      settle(code === 0 ? undefined : signal ? `ended by ${signal}` : `exit code ${code}`),
    );
  });
}

/** Whether a command ends with code 0 within 10 s. */
export async function succeeds(command: string, args: readonly string[]): Promise<boolean> {
  return run(command, args, { limit: 10_000 }).then(
    () => true,
    () => false,
  );
}
