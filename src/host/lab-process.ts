/** The host's end of the one lab process of this window: it is started at the first request and asked one thing at a time or many. */
import type { ChildProcess } from 'node:child_process';
import { errorOf, HumanError } from '../protocol/errors.ts';
import type { Answer, Request } from '../protocol/host.ts';
import type { Text } from '../protocol/text.ts';
import { text } from '../protocol/text.ts';
import type { ViewMessage } from '../protocol/view.ts';

type WithoutId<R> = R extends { id: number } ? Omit<R, 'id'> : never;
/** A request before it is numbered. */
export type Ask = WithoutId<Request>;
type Log = Extract<Answer, { type: 'log' }>;

export interface Listeners {
  readonly view: (message: ViewMessage) => void;
  readonly log: (level: Log['level'], line: string) => void;
  /** The process came up; it knows nothing of the one before. */
  readonly up: (process: LabProcess) => void;
  /** The process is gone; `error` when it went by itself and no request was there to be told. */
  readonly down: (error?: HumanError) => void;
}

export interface AskOptions {
  readonly progress?: (text: Text, fraction: number | undefined) => void;
  /** Aborting it cancels the request; the lab process answers with the error 'cancelled'. */
  readonly signal?: AbortSignal;
  /** Called when the client that a run is to debug waits for a debugger, on a port of 127.0.0.1. */
  readonly debugger?: (process: string, port: number) => void;
}

interface Pending extends Pick<AskOptions, 'progress' | 'debugger'> {
  readonly resolve: (result: unknown) => void;
  readonly reject: (error: HumanError) => void;
}

/** Asked to do these, it may take as long as it needs: the person sees it at work and can cancel. All else is answered at once. */
const patient: ReadonlySet<Ask['method']> = new Set(['open', 'compile', 'run', 'search', 'doctor', 'reset', 'close']);

export interface Limits {
  /** ms that a request which does no long work may take, and a cancelled one may take to end. */
  readonly answer: number;
  /** ms that {@link LabProcess.dispose} waits for the end. */
  readonly dispose: number;
  /** ms that the process has to end its servers and itself once it is let go; then it is killed. */
  readonly exit: number;
}

export class LabProcess {
  readonly #fork: () => ChildProcess;
  readonly #listeners: Listeners;
  readonly #limits: Limits;
  readonly #pending = new Map<number, Pending>();
  #child: ChildProcess | undefined;
  #nextId = 1;

  /** @param fork starts the process with an IPC channel and with its output piped */
  constructor(
    fork: () => ChildProcess,
    listeners: Listeners,
    limits: Limits = { answer: 30_000, dispose: 3_000, exit: 15_000 },
  ) {
    this.#fork = fork;
    this.#listeners = listeners;
    this.#limits = limits;
  }

  get running(): boolean {
    return this.#child !== undefined;
  }

  /**
   * Sends one request, starting the process where there is none, and resolves with its result, unchecked.
   * @throws HumanError the lab process's own error; 'lab-process-died' when it ends first; 'lab-process-silent' when it does not answer
   */
  async ask(ask: Ask, options: AskOptions = {}): Promise<unknown> {
    options.signal?.throwIfAborted();
    const child = this.#child ?? this.#start();
    const id = this.#nextId++;
    const { promise, resolve, reject } = Promise.withResolvers<unknown>();
    this.#pending.set(id, { ...options, resolve, reject });
    let limit: NodeJS.Timeout | undefined;
    const expectAnswer = (): void => {
      limit ??= setTimeout(() => this.#abandon(child), this.#limits.answer);
    };
    const cancel = (): void => {
      expectAnswer();
      child.send({ id: this.#nextId++, method: 'cancel', request: id } satisfies Request, ignore);
    };
    options.signal?.addEventListener('abort', cancel, { once: true });
    if (!patient.has(ask.method)) expectAnswer();
    child.send({ ...ask, id } as Request, (error) => {
      if (error) this.#settle(id)?.reject(died(error.message));
    });
    try {
      return await promise;
    } finally {
      clearTimeout(limit);
      options.signal?.removeEventListener('abort', cancel);
    }
  }

  /** Lets the process go and waits until it is gone, {@link Limits.dispose} ms at the most. It ends all that it started by itself. */
  async dispose(): Promise<void> {
    const child = this.#child;
    if (!child) return;
    const gone = new Promise((resolve) => child.once('exit', resolve));
    this.#release(child);
    this.#fail(died('closed'));
    let timer: NodeJS.Timeout | undefined;
    const limit = new Promise((resolve) => {
      timer = setTimeout(resolve, this.#limits.dispose);
    });
    await Promise.race([gone, limit]);
    clearTimeout(timer);
  }

  #start(): ChildProcess {
    const child = this.#fork();
    this.#child = child;
    child.on('message', (message) => void this.#receive(message));
    child.on('error', (error) => this.#ended(child, error.message));
    child.on('exit', (code, signal) => this.#ended(child, signal ?? `exit code ${code}`));
    for (const stream of [child.stdout, child.stderr]) {
      stream?.setEncoding('utf8').on('data', (chunk: string) => this.#listeners.log('warn', chunk.trimEnd()));
    }
    this.#listeners.log('info', `Lab process ${child.pid ?? '(not started)'} started.`);
    this.#listeners.up(this);
    return child;
  }

  async #receive(message: unknown): Promise<void> {
    // Imported here so that activation does not load valibot.
    const { readAnswer } = await import('./checks.ts');
    const answer = readAnswer(message);
    switch (answer?.type) {
      case 'view':
        return this.#listeners.view(answer.message);
      case 'log':
        return this.#listeners.log(answer.level, answer.text);
      case 'progress':
        return this.#pending.get(answer.id)?.progress?.(answer.text, answer.fraction);
      case 'debugger':
        return this.#pending.get(answer.id)?.debugger?.(answer.process, answer.port);
      case 'result':
        return this.#settle(answer.id)?.resolve(answer.result);
      case 'error':
        return this.#settle(answer.id)?.reject(errorOf(answer.error));
      case undefined:
        this.#listeners.log('error', `A message of the lab process is not in the protocol: ${shorten(message)}`);
    }
  }

  #settle(id: number): Pending | undefined {
    const pending = this.#pending.get(id);
    this.#pending.delete(id);
    return pending;
  }

  /** It does not answer: it is let go, and the next request starts another. */
  #abandon(child: ChildProcess): void {
    if (this.#child !== child) return;
    this.#release(child);
    this.#fail(
      new HumanError(
        'lab-process-silent',
        text('The lab process does not answer; it is being ended.', '实验进程没有响应，正在结束它。'),
        text('Try again: the next command starts a new one.', '请重试：下一条命令会启动新的实验进程。'),
      ),
    );
  }

  /** Disconnects it, which makes it clean up and end; kills it when it does not. */
  #release(child: ChildProcess): void {
    if (child.connected) child.disconnect();
    const kill = setTimeout(() => child.kill('SIGKILL'), this.#limits.exit);
    kill.unref();
    child.once('exit', () => clearTimeout(kill));
    this.#child = undefined;
    this.#listeners.down();
  }

  #ended(child: ChildProcess, reason: string): void {
    this.#listeners.log('info', `Lab process ${child.pid ?? ''} ended: ${reason}.`);
    if (this.#child !== child) return;
    this.#child = undefined;
    const error = died(reason);
    this.#listeners.down(this.#pending.size === 0 ? error : undefined);
    this.#fail(error);
  }

  #fail(error: HumanError): void {
    const pending = [...this.#pending.values()];
    this.#pending.clear();
    for (const { reject } of pending) reject(error);
  }
}

function died(reason: string): HumanError {
  return new HumanError(
    'lab-process-died',
    text(`The lab process ended unexpectedly (${reason}).`, `实验进程意外退出（${reason}）。`),
    text('Try again: the next command starts a new one.', '请重试：下一条命令会启动新的实验进程。'),
  );
}

function shorten(message: unknown): string {
  return (JSON.stringify(message) ?? String(message)).slice(0, 300);
}

// A process that is gone cannot be told; its exit is handled where it happens.
function ignore(): void {}
