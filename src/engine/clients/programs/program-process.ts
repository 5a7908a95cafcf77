/** Exchanges JSON lines with a program in any language. */
import { memoryLimit, memoryOf } from '../../../common/platform/processes/health-check.ts';
import { ProgramError } from '../../../servers/instrumentation/tracer.ts';
import { InvalidClientError } from '../roles/role.ts';
import type { OperationTracker } from './operation-tracker.ts';
import { type Launch, launch, type ProgramLauncher } from './program-launcher.ts';
import { invalidLineError, type ProgramRequest, type ProgramResponse, protocol, readLine } from './stdio-protocol.ts';

/** Time allowed for a program to become ready, in milliseconds. It is shorter than the lab's client startup timeout. */
const startupTimeout = 90_000;
/** Interval between memory checks, in milliseconds. */
const memoryCheckInterval = 200;

/** A response with a `lost` signal. The signal is aborted if the program later reports losing its lock. */
type TrackedResponse = ProgramResponse & { readonly lost: AbortSignal };

export class ProgramProcess {
  readonly #launcher: ProgramLauncher;
  readonly #tasks: OperationTracker;
  readonly #waiting = new Map<number, PromiseWithResolvers<TrackedResponse>>();
  readonly #watch: NodeJS.Timeout;
  #ids = 0;
  #lastOutput = '';
  #lost = new AbortController();
  #ended: Error | undefined;

  constructor(program: Launch, tasks: OperationTracker) {
    this.#tasks = tasks;
    this.#launcher = launch(program, {
      line: (line, isStdout) => (isStdout ? this.#receive(line) : this.#log(line)),
      exit: (reason) => this.#end(new Error(`The program exited (${reason}). ${this.#lastOutput}`.trim())),
      failure: (error) => this.#end(error),
    });
    this.#watch = setInterval(() => {
      if (memoryOf(this.#launcher.pid ?? 0) > memoryLimit)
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
    this.#launcher.write(`${JSON.stringify({ id, ...request })}\n`);
    try {
      const response = await waiting.promise;
      if (response.error) throw new ProgramError(response.error);
      return response;
    } finally {
      this.#waiting.delete(id);
      this.#tasks.end(id);
    }
  }

  /** Stops the program at the end of its run. */
  close(): void {
    if (!this.#ended) this.#launcher.stop();
    this.#end(new Error('The run has ended.'));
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
    if (this.#ended) return;
    this.#ended = why;
    clearInterval(this.#watch);
    this.#launcher.crash();
    for (const { reject } of this.#waiting.values()) reject(why);
  }
}
