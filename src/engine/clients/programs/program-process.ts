/** Runs a program in any language as a child process and exchanges JSON lines with it. */
import type { ChildProcess } from 'node:child_process';
import type { Readable } from 'node:stream';
import { memoryLimit, memoryOf } from '../../../common/platform/processes/health-check.ts';
import { outputsOf, signalGroup, startProcess } from '../../../common/platform/processes/start-process.ts';
import { commandOf } from '../../../common/platform/programming-languages.ts';
import { ProgramError } from '../../../servers/instrumentation/tracer.ts';
import { InvalidClientError } from '../roles/role.ts';
import type { OperationTracker } from './operation-tracker.ts';
import { runningPrograms } from './signals.ts';
import { invalidLineError, type ProgramRequest, type ProgramResponse, protocol, readLine } from './stdio-protocol.ts';

/** Time allowed for a program to become ready, in milliseconds. It is shorter than the lab's client startup timeout. */
const startupTimeout = 90_000;
/** Maximum length of an output line, in bytes. */
const maxLineBytes = 2 ** 20;
/** Interval between memory checks, in milliseconds. */
const memoryCheckInterval = 200;

/** A response with a `lost` signal. The signal is aborted if the program later reports losing its lock. */
type TrackedResponse = ProgramResponse & { readonly lost: AbortSignal };

export class ProgramProcess {
  readonly #child: ChildProcess;
  readonly #tasks: OperationTracker;
  readonly #waiting = new Map<number, PromiseWithResolvers<TrackedResponse>>();
  readonly #watch: NodeJS.Timeout;
  #ids = 0;
  #lastOutput = '';
  #lost = new AbortController();
  #ended: Error | undefined;

  /** @param options arguments to insert after the executable */
  constructor(
    file: string,
    options: readonly string[],
    environment: Readonly<Record<string, string>>,
    tasks: OperationTracker,
  ) {
    const [program, ...args] = commandOf(file);
    this.#tasks = tasks;
    this.#child = startProcess(program, [...options, ...args], {
      hasInput: true,
      hasOwnGroup: true,
      onLine: (line, isStdout) => (isStdout ? this.#receive(line) : this.#log(line)),
      // By default, Python buffers output to a pipe, and on Windows it decodes input with the system code page.
      env: { ...process.env, PYTHONUNBUFFERED: '1', PYTHONUTF8: '1', ...environment },
    });
    runningPrograms.add(this.#child);
    this.#child.stdin?.on('error', () => {
      // The program has exited, which the 'close' handler reports.
    });
    for (const stream of outputsOf(this.#child)) this.#limitLines(stream);
    this.#child.once('error', (error) => this.#end(new InvalidClientError(notStarted(program, file, error))));
    // Unlike 'exit', 'close' fires only after all output has been read.
    this.#child.once('close', (code, signal) =>
      this.#end(new Error(`The program exited (${signal ?? `exit code ${code}`}). ${this.#lastOutput}`.trim())),
    );
    this.#watch = setInterval(() => {
      if (memoryOf(this.#child.pid ?? 0) > memoryLimit)
        this.#end(new Error(`The program used more than ${memoryLimit / 2 ** 20} MB of memory and was killed.`));
    }, memoryCheckInterval);
  }

  /**
   * Sends the `init` request and waits for the response.
   * @throws InvalidClientError if the program is not ready in time, or any error from {@link ask}.
   */
  async begin(identity: { readonly name: string; readonly part?: string }): Promise<void> {
    const late = new InvalidClientError(
      `The program did not respond to {"id":0,"op":"init"} with the line {"id":0,"ok":true} within ${startupTimeout / 1000} s. Check that it flushes its output.`,
    );
    const timer = setTimeout(() => this.#end(late), startupTimeout);
    await this.ask({ op: 'init', protocol, ...identity }).finally(() => clearTimeout(timer));
  }

  /**
   * Sends a request and returns the response.
   * @throws Error if the response has an `error` field or the program has exited.
   */
  async ask(request: ProgramRequest): Promise<TrackedResponse> {
    if (this.#ended) throw this.#ended;
    const id = this.#ids++;
    const waiting = Promise.withResolvers<TrackedResponse>();
    this.#waiting.set(id, waiting);
    this.#tasks.begin(id);
    this.#child.stdin?.write(`${JSON.stringify({ id, ...request })}\n`);
    try {
      const response = await waiting.promise;
      if (response.error) throw new ProgramError(response.error);
      return response;
    } finally {
      this.#waiting.delete(id);
      this.#tasks.end(id);
    }
  }

  /** Kills the program and discards its unread output, which must not appear in a later run. */
  close(): void {
    this.#end(new Error('The run has ended.'));
    for (const stream of this.#child.stdio) stream?.destroy();
  }

  #limitLines(stream: Readable): void {
    let pendingBytes = 0;
    stream.on('data', (bytes: Buffer) => {
      pendingBytes = bytes.includes('\n') ? 0 : pendingBytes + bytes.length;
      if (pendingBytes > maxLineBytes)
        this.#end(new Error('The program wrote more than 1 MB on one line and was killed.'));
    });
  }

  /** Handles a line from stdout. Lines that are not protocol messages are logged like stderr output. */
  #receive(line: string): void {
    try {
      const parsed = readLine(line);
      if (parsed === undefined) this.#log(line);
      else if (parsed === 'lost') {
        this.#lost.abort();
        this.#lost = new AbortController();
      } else if (this.#waiting.has(parsed.id))
        this.#waiting.get(parsed.id)?.resolve({ ...parsed, lost: this.#lost.signal });
      else throw invalidLineError(line, 'but no pending request has that id');
    } catch (error) {
      this.#end(error as Error);
    }
  }

  #log(line: string): void {
    if (line.trim() !== '') this.#lastOutput = line.trim();
    process.stderr.write(`${line}\n`);
  }

  #end(why: Error): void {
    this.#ended ??= why;
    clearInterval(this.#watch);
    this.#child.kill('SIGKILL');
    if (runningPrograms.delete(this.#child)) signalGroup(this.#child, 'SIGKILL');
    for (const { reject } of this.#waiting.values()) reject(this.#ended);
  }
}

function notStarted(program: string, file: string, { code, message }: NodeJS.ErrnoException): string {
  if (program !== file && code === 'ENOENT') return `This file requires ${program}, which is not on the PATH.`;
  if (code === 'EACCES')
    return 'The file is not executable. Run chmod +x on it, or give it the extension of its language (such as lock.py).';
  return `The program could not be started: ${message}`;
}
