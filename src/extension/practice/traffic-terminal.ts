/** Runs `dlab incident --traffic` without a shell, and shows its output in a terminal that stays open afterward. */
import { fork } from 'node:child_process';
import { once } from 'node:events';
import { dirname, join } from 'node:path';
import * as vscode from 'vscode';
import { text } from '../../common/text/text.ts';
import type { Project } from '../../course/incidents/project.ts';
import { forkOptions } from '../processes/fork-options.ts';
import { displayLanguage } from '../ui/display-language.ts';
import { localize } from '../ui/notifications.ts';

export class TrafficTerminal {
  readonly #terminal: vscode.Terminal;
  #stop = async (): Promise<unknown> => undefined;

  /** @param sandbox the sandbox's environment variables */
  constructor(dist: string, { incident, language, folder }: Project, sandbox: Record<string, string>) {
    const output = new vscode.EventEmitter<string>();
    const write = (chunk: string): void => output.fire(chunk.replace(/\r?\n/g, '\r\n'));
    const open = (): void => {
      const args = ['incident', incident.id, '--language', language, '--traffic', '--locale', displayLanguage()];
      const options = forkOptions(dist, 'traffic');
      const env = { ...options.env, ...sandbox, NODE_OPTIONS: '' };
      const child = fork(join(dist, 'dlab.mjs'), args, { ...options, cwd: dirname(folder), env });
      for (const stream of [child.stdout, child.stderr]) stream?.setEncoding('utf8').on('data', write);
      const ended = once(child, 'exit').catch((error: Error) => write(`${error.message}\n`));
      this.#stop = () => {
        if (child.connected) child.disconnect();
        return ended;
      };
    };
    const pty: vscode.Pseudoterminal = {
      onDidWrite: output.event,
      open,
      close: () => void this.stop(),
      handleInput: (key) => key === '\x03' && void this.stop(),
    };
    const name = localize(text('Traffic', '流量'));
    this.#terminal = vscode.window.createTerminal({
      name,
      pty,
      isTransient: true,
      iconPath: new vscode.ThemeIcon('pulse'),
    });
    this.#terminal.show(true);
  }

  /** Resolves when the service's instances have stopped. The output stays. */
  stop(): Promise<unknown> {
    return this.#stop();
  }

  dispose(): Promise<unknown> {
    this.#terminal.dispose();
    return this.stop();
  }
}
