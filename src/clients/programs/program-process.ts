/** The process of a program in any language, which is asked in lines of JSON. */
import { type ChildProcessByStdio, spawn } from 'node:child_process';
import { createInterface } from 'node:readline';
import type { Readable, Writable } from 'node:stream';
import { memoryLimit, memoryOf } from '../../platform/processes/health-check.ts';
import { commandOf } from '../../platform/programming-languages.ts';
import { InvalidClientError } from '../roles/role.ts';
import type { OperationTracker } from './operation-tracker.ts';
import { runningPrograms, signalPrograms } from './signals.ts';
import { invalidLineError, type ProgramRequest, type ProgramResponse, protocol, readLine } from './stdio-protocol.ts';

/** As long as a program may take until it says that it is ready, ms: less than the lab waits for a client. */
const toBegin = 90_000;
/** Bytes. */
const longestLine = 2 ** 20;
/** Between two looks at its memory, ms. */
const lookEvery = 200;

/** `lost` aborts when the program says, after this answer, that its lock is lost. */
type Answered = ProgramResponse & { readonly lost: AbortSignal };

export class ProgramProcess {
  readonly #child: ChildProcessByStdio<Writable, Readable, Readable>;
  readonly #tasks: OperationTracker;
  readonly #waiting = new Map<number, PromiseWithResolvers<Answered>>();
  readonly #watch: NodeJS.Timeout;
  #ids = 0;
  #lastWords = '';
  #lost = new AbortController();
  #ended: Error | undefined;

  constructor(file: string, environment: Readonly<Record<string, string>>, tasks: OperationTracker) {
    const [program, ...args] = commandOf(file);
    this.#tasks = tasks;
    this.#child = spawn(program, args, {
      stdio: ['pipe', 'pipe', 'pipe'],
      // A group of its own: what strikes it strikes all that it has started.
      detached: process.platform !== 'win32',
      windowsHide: true,
      // Python keeps back what it writes to a pipe until there is much of it, and on Windows reads it in the system's code page.
      env: { ...process.env, PYTHONUNBUFFERED: '1', PYTHONUTF8: '1', ...environment },
    });
    runningPrograms.add(this.#child);
    this.#child.stdin.on('error', () => {
      // It has ended, which tells.
    });
    this.#read(this.#child.stdout, (line) => this.#receive(line));
    this.#read(this.#child.stderr, (line) => this.#log(line));
    this.#child.once('error', (error) => this.#end(new InvalidClientError(notStarted(program, file, error))));
    // Not before all that it has written is read.
    this.#child.once('close', (code, signal) =>
      this.#end(new Error(`The program has ended (${signal ?? `exit code ${code}`}). ${this.#lastWords}`.trim())),
    );
    this.#watch = setInterval(() => {
      if (memoryOf(this.#child.pid ?? 0) > memoryLimit)
        this.#end(new Error(`The program took more than ${memoryLimit / 2 ** 20} MB of memory, and was ended.`));
    }, lookEvery);
  }

  /** @throws as {@link ask}; InvalidClientError when it is not ready in time */
  async begin(who: { readonly name: string; readonly part?: string }): Promise<void> {
    const late = new InvalidClientError(
      `The program has not answered {"id":0,"op":"init"} in ${toBegin / 1000} s with a line {"id":0,"ok":true}. Is what it writes flushed?`,
    );
    const timer = setTimeout(() => this.#end(late), toBegin);
    await this.ask({ op: 'init', protocol, ...who }).finally(() => clearTimeout(timer));
  }

  /** @throws Error what it says in its `error`; why it has ended */
  async ask(request: ProgramRequest): Promise<Answered> {
    if (this.#ended) throw this.#ended;
    const id = this.#ids++;
    const waiting = Promise.withResolvers<Answered>();
    this.#waiting.set(id, waiting);
    this.#tasks.begin(id);
    this.#child.stdin.write(`${JSON.stringify({ id, ...request })}\n`);
    try {
      const answer = await waiting.promise;
      if (answer.error) throw new Error(answer.error);
      return answer;
    } finally {
      this.#waiting.delete(id);
      this.#tasks.end(id);
    }
  }

  #read(stream: Readable, onLine: (line: string) => void): void {
    let unended = 0;
    stream.on('data', (bytes: Buffer) => {
      unended = bytes.includes('\n') ? 0 : unended + bytes.length;
      if (unended > longestLine) this.#end(new Error('The program wrote more than 1 MB in one line, and was ended.'));
    });
    createInterface({ input: stream }).on('line', onLine);
  }

  /** What is no answer is a word of the program's to its reader, as what it writes to stderr. */
  #receive(line: string): void {
    try {
      const said = readLine(line);
      if (said === undefined) this.#log(line);
      else if (said === 'lost') {
        this.#lost.abort();
        this.#lost = new AbortController();
      } else if (this.#waiting.has(said.id)) this.#waiting.get(said.id)?.resolve({ ...said, lost: this.#lost.signal });
      else throw invalidLineError(line, 'but nothing with that id is asked');
    } catch (error) {
      this.#end(error as Error);
    }
  }

  #log(line: string): void {
    if (line.trim() !== '') this.#lastWords = line.trim();
    process.stderr.write(`${line}\n`);
  }

  #end(why: Error): void {
    this.#ended ??= why;
    clearInterval(this.#watch);
    this.#child.kill('SIGKILL');
    // Kills the rest of its process group. Windows has none, and may already have reused the ID.
    if (runningPrograms.delete(this.#child) && process.platform !== 'win32') signalPrograms('SIGKILL', [this.#child]);
    for (const { reject } of this.#waiting.values()) reject(this.#ended);
  }
}

function notStarted(program: string, file: string, { code, message }: NodeJS.ErrnoException): string {
  if (program !== file && code === 'ENOENT') return `It is run with ${program}, which is not on the PATH.`;
  if (code === 'EACCES')
    return 'It may not be run: make it executable (chmod +x), or name it after its language (lock.py).';
  return `It could not be started: ${message}`;
}
