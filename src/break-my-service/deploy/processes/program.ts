/** Runs one of the user's commands and keeps the end of its output. */
import type { ChildProcess } from 'node:child_process';
import { stripVTControlCharacters } from 'node:util';
import spawn from 'cross-spawn';
import { recordChild } from '../../../common/platform/processes/owned-resources.ts';
import { killChild } from '../../../common/platform/processes/process-tree.ts';
import { outputsOf, signalGroup, startProcess } from '../../../common/platform/processes/start-process.ts';
import { unlessAborted } from '../../../common/platform/timeouts.ts';
import { redactOutput } from '../../../common/redaction/process-secrets.ts';
import { type Text, text } from '../../../common/text/text.ts';
import { notFoundCode } from '../isolation/fence.ts';
import type { Launch } from './environment.ts';

const limits = { keptLines: 300, lineLength: 4000, loggedLines: 2000, stdout: 2 ** 20 } as const;
/** How long to wait for the remaining output after an exit, in milliseconds. A descendant can keep the pipes open. */
const drainMs = 200;

interface Confinement {
  /** The words that precede the command. */
  readonly fence?: readonly string[];
  /** Applies to each line of output. */
  readonly rewrite?: (line: string) => string;
}

export class Program {
  /** Resolves with a clause such as 'exited with code 1'. */
  readonly ended: Promise<Text>;
  ending: Text | undefined;
  /** The start of the standard output. It is not redacted. */
  stdout = '';
  readonly #child: ChildProcess;
  readonly #log: (line: string) => void;
  readonly #lines: { readonly line: string; readonly at: number }[] = [];
  #lineCount = 0;
  #killed: Promise<void> | undefined;

  constructor(
    { argv, cwd, env }: Launch,
    log: (line: string) => void,
    { fence = [], rewrite = String }: Confinement = {},
  ) {
    const [[executable], [first = '', ...args]] = [argv, [...fence, ...argv]];
    const notFound = text(`could not run because ${executable} was not found`, `无法运行：找不到 ${executable}`);
    const child = startProcess(first, args, { cwd, env, hasOwnGroup: true, launch: spawn });
    this.#child = child;
    this.#log = log;
    recordChild(child);
    // Unlike `onLine`, this bounds a line's length, and keeps a progress bar on one line.
    for (const stream of outputsOf(child)) {
      let partial = '';
      stream.setEncoding('utf8').on('data', (chunk: string) => {
        if (stream === child.stdout && this.stdout.length < limits.stdout) this.stdout += chunk;
        const lines = (partial + chunk).split('\n').map((line) => line.slice(0, limits.lineLength));
        partial = lines.pop() ?? '';
        for (const line of lines) this.#add(rewrite(line));
      });
      stream.on('end', () => this.#add(rewrite(partial)));
    }
    this.ended = new Promise((resolve) => {
      child.on('error', ({ code, syscall }: NodeJS.ErrnoException) => {
        if (syscall === 'kill') return;
        this.ending =
          code === 'ENOENT'
            ? notFound
            : text(`could not run ${executable} (${code})`, `无法运行 ${executable}（${code}）`);
        resolve(this.ending);
      });
      child.once('exit', (code, signal) => {
        const ending = signal
          ? text(`was killed by ${signal}`, `被 ${signal} 终止`)
          : fence.length > 0 && code === notFoundCode
            ? notFound
            : text(`exited with code ${code}`, `已退出（退出码 ${code}）`);
        this.ending = ending;
        const timer = setTimeout(resolve, drainMs, ending);
        child.once('close', () => {
          clearTimeout(timer);
          resolve(ending);
        });
      });
    });
  }

  get pid(): number | undefined {
    return this.#child.pid;
  }

  get succeeded(): boolean {
    return this.#child.exitCode === 0;
  }

  /** The last lines of output. Long stack traces are shortened, so that they do not displace the error message. */
  get output(): string {
    const isFrame = (line = ''): boolean => /^\s+at /.test(line);
    const lines = this.#lines
      .map(({ line }) => line)
      .filter((_, i, all) => ![0, 1, 2, 3].every((back) => isFrame(all[i - back])));
    return redactOutput(lines.slice(-40).join('\n'));
  }

  /** Returns the recent lines in full. They are not redacted. */
  outputSince(start: Date): string {
    return this.#lines.flatMap(({ line, at }) => (at >= start.getTime() ? line : [])).join('\n');
  }

  /** Appends the program's output to a message. */
  withOutput({ en, 'zh-cn': zh }: Text): Text {
    const { output } = this;
    return output
      ? text(`${en}\n${output}`, `${zh}\n${output}`)
      : text(`${en} It printed nothing.`, `${zh}它没有任何输出。`);
  }

  /** Waits for the program to exit, and kills it if the signal is aborted first. */
  async finish(signal: AbortSignal): Promise<Text> {
    try {
      return await unlessAborted(signal, this.ended);
    } finally {
      await this.kill();
    }
  }

  /** Kills the program and its descendants without letting them clean up. */
  kill(): Promise<void> {
    this.#killed ??= this.#kill();
    return this.#killed;
  }

  async #kill(): Promise<void> {
    if (this.pid === undefined) return;
    // A survivor is only logged, because the caller must still close its connections.
    await killChild(this.#child).catch((error: Error) => this.#log(error.message));
    signalGroup(this.#child, 'SIGKILL');
    if (this.ending) await this.ended;
    for (const stream of outputsOf(this.#child)) stream.destroy();
  }

  #add(raw: string): void {
    const line = stripVTControlCharacters(raw).trimEnd();
    if (line === '') return;
    if (this.#lines.push({ line, at: Date.now() }) > limits.keptLines) this.#lines.shift();
    if (++this.#lineCount <= limits.loggedLines) this.#log(redactOutput(line));
  }
}
