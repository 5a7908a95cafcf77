/** A child process of the extension host. It starts at the first request and serves requests concurrently. */
import type { ChildProcess } from 'node:child_process';
import { createInterface } from 'node:readline';
import { within } from '../../common/platform/timeouts.ts';
import type { CancelRequest, LogLevel, ProgressCount, Response } from '../../common/protocol/ipc-responses.ts';
import { redact, registerPasswordsIn } from '../../common/redaction/process-secrets.ts';
import { errorOf, HumanError } from '../../common/text/errors.ts';
import { type Text, text } from '../../common/text/text.ts';

/** A request that has not been assigned an ID yet. */
export type WithoutId<Request> = Request extends { id: number } ? Omit<Request, 'id'> : never;

export interface RequestOptions {
  readonly progress?: (text: Text, fraction: number | undefined, count?: ProgressCount) => void;
  /** Receives the unvalidated result so far. */
  readonly partial?: (result: unknown) => void;
  /** A signal that cancels the request, which then fails with the error 'cancelled'. */
  readonly signal?: AbortSignal;
}

/** Timeouts in milliseconds. */
export interface Limits {
  /** The timeout for ordinary requests and for canceling a long-running request. */
  readonly answer: number;
  /** The timeout for ordinary requests to a process that is still loading, which is slow on a busy machine. */
  readonly start: number;
  /** The maximum time that {@link RequestProcess.dispose} waits for the process to exit. */
  readonly dispose: number;
  /** How long a disconnected process has to clean up before it is killed. */
  readonly exit: number;
}

export const defaultLimits: Limits = { answer: 30_000, start: 180_000, dispose: 3_000, exit: 15_000 };

export interface ProcessDefinition<Method, Notification, Options> {
  /** The prefix of the process's error codes. */
  readonly code: string;
  readonly name: Text;
  /** Advice shown to the user after a crash. */
  readonly recovery: Text;
  /** Starts the process with an IPC channel and piped output. */
  readonly fork: () => ChildProcess;
  /** Requests that have no timeout, because the user can monitor and cancel them. */
  readonly longRequests: readonly Method[];
  /** Validates a message. Returns undefined if it is invalid. */
  readonly read: (message: unknown) => Promise<Response | Notification | undefined>;
  /** Handles a message other than a response. */
  readonly notify?: (notification: Notification, optionsOf: (id: number) => Options | undefined) => void;
  readonly log: (level: LogLevel, line: string) => void;
  readonly up?: () => void;
  /**
   * Called when the process exits or is disconnected. `error` is set if it crashed and no pending request reports the
   * crash.
   */
  readonly down?: (error?: HumanError) => void;
}

interface Pending<Options> {
  readonly options: Options | undefined;
  readonly resolve: (result: unknown) => void;
  readonly reject: (error: HumanError) => void;
}

export class RequestProcess<
  Request extends { readonly method: string },
  Notification,
  Options extends RequestOptions = RequestOptions,
> {
  readonly #definition: ProcessDefinition<Request['method'], Notification, Options>;
  readonly #limits: Limits;
  readonly #pending = new Map<number, Pending<Options>>();
  #child: ChildProcess | undefined;
  /** The processes that have sent a message. */
  readonly #loaded = new WeakSet<ChildProcess>();
  #nextId = 1;

  constructor(definition: ProcessDefinition<Request['method'], Notification, Options>, limits: Limits = defaultLimits) {
    this.#definition = definition;
    this.#limits = limits;
  }

  get running(): boolean {
    return this.#child !== undefined;
  }

  /**
   * Sends a request, starting the process if necessary, and resolves with its unvalidated result.
   * @throws HumanError if the request fails, the process exits ('<code>-died') or it does not respond
   * ('<code>-silent').
   */
  async request(request: Request, options?: Options): Promise<unknown> {
    options?.signal?.throwIfAborted();
    registerPasswordsIn(request);
    const child = this.#child ?? this.#start();
    const id = this.#nextId++;
    const { promise, resolve, reject } = Promise.withResolvers<unknown>();
    this.#pending.set(id, { options, resolve, reject });
    const { answer, start } = this.#limits;
    let limit: NodeJS.Timeout | undefined;
    const expectResponse = (ms: number): void => {
      clearTimeout(limit);
      limit = setTimeout(() => this.#abandon(child), ms);
    };
    const cancel = (): void => {
      expectResponse(answer);
      // Sending fails only if the process is gone, which its 'exit' listener handles.
      child.send({ id: this.#nextId++, method: 'cancel', request: id } satisfies CancelRequest, () => {});
    };
    options?.signal?.addEventListener('abort', cancel, { once: true });
    if (!this.#definition.longRequests.includes(request.method))
      expectResponse(this.#loaded.has(child) ? answer : start);
    child.send({ ...request, id }, (error) => {
      if (error) this.#settle(id)?.reject(this.#died(error.message));
    });
    try {
      return await promise;
    } finally {
      clearTimeout(limit);
      options?.signal?.removeEventListener('abort', cancel);
    }
  }

  /** Disconnects the process, which then stops everything it started, and waits up to {@link Limits.dispose} for its exit. */
  async dispose(): Promise<void> {
    const child = this.#child;
    if (!child) return;
    const gone = new Promise((resolve) => child.once('exit', resolve));
    this.#release(child);
    this.#fail(this.#died('closed'));
    await within(this.#limits.dispose, gone).catch(() => {});
  }

  #start(): ChildProcess {
    const { fork, log, name, up } = this.#definition;
    const child = fork();
    this.#child = child;
    child.once('message', () => this.#loaded.add(child));
    child.on('message', (message) => void this.#receive(message));
    child.on('error', (error) => this.#ended(child, error.message));
    child.on('exit', (code, signal) => this.#ended(child, signal ?? `exit code ${code}`));
    for (const stream of [child.stdout, child.stderr]) {
      // Log whole lines, because a password that is split across chunks would escape redaction.
      if (stream) createInterface({ input: stream }).on('line', (line) => log('warn', line));
    }
    log('info', `The ${name.en} ${child.pid ?? '(no pid)'} started.`);
    up?.();
    return child;
  }

  async #receive(message: unknown): Promise<void> {
    const { read, notify, log, name } = this.#definition;
    const valid = await read(message);
    if (!valid) return log('error', `The ${name.en} sent an invalid message: ${shorten(message)}`);
    const response = valid as Response;
    switch (response.type) {
      case 'log':
        return log(response.level, response.text);
      case 'progress':
        return this.#pending.get(response.id)?.options?.progress?.(response.text, response.fraction, response.count);
      case 'partial':
        return this.#pending.get(response.id)?.options?.partial?.(response.result);
      case 'result':
        return this.#settle(response.id)?.resolve(response.result);
      case 'error':
        return this.#settle(response.id)?.reject(errorOf(response.error));
      default:
        return notify?.(valid as Notification, (id) => this.#pending.get(id)?.options);
    }
  }

  #settle(id: number): Pending<Options> | undefined {
    const pending = this.#pending.get(id);
    this.#pending.delete(id);
    return pending;
  }

  /** Stops an unresponsive process. The next request starts a new process. */
  #abandon(child: ChildProcess): void {
    if (this.#child !== child) return;
    const { code, name, recovery } = this.#definition;
    this.#release(child);
    const cause = text(
      `The ${name.en} is not responding and will be stopped.`,
      `${name['zh-cn']}没有响应，正在结束它。`,
    );
    this.#fail(new HumanError(`${code}-silent`, cause, recovery));
  }

  /** Disconnects the process, which prompts it to clean up and exit. Kills the process if it does not exit in time. */
  #release(child: ChildProcess): void {
    if (child.connected) child.disconnect();
    const kill = setTimeout(() => child.kill('SIGKILL'), this.#limits.exit);
    kill.unref();
    child.once('exit', () => clearTimeout(kill));
    this.#child = undefined;
    this.#definition.down?.();
  }

  #ended(child: ChildProcess, reason: string): void {
    const { log, name, down } = this.#definition;
    log('info', `The ${name.en} ${child.pid ?? ''} ended: ${reason}.`);
    if (this.#child !== child) return;
    this.#child = undefined;
    const error = this.#died(reason);
    down?.(this.#pending.size === 0 ? error : undefined);
    this.#fail(error);
  }

  #fail(error: HumanError): void {
    const pending = [...this.#pending.values()];
    this.#pending.clear();
    for (const { reject } of pending) reject(error);
  }

  #died(reason: string): HumanError {
    const { code, name, recovery } = this.#definition;
    const cause = text(`The ${name.en} exited unexpectedly (${reason}).`, `${name['zh-cn']}意外退出（${reason}）。`);
    return new HumanError(`${code}-died`, cause, recovery);
  }
}

/** Abbreviates a message for the log. Results are omitted because they may contain passwords. */
function shorten(message: unknown): string {
  const json = JSON.stringify(message, (key, value: unknown) => (key === 'result' ? undefined : value));
  return redact(json ?? String(message)).slice(0, 300);
}
