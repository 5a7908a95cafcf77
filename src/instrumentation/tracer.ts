/** Stamps what a client does and sends it to the lab process: operations, and the commands that they issue. */
import { AsyncLocalStorage } from 'node:async_hooks';
import { clientSourceLine } from '../platform/node/stack-trace.ts';
import type { FromClient } from '../protocol/client-messages.ts';
import type { Completion, SourceLine } from '../protocol/history.ts';
import { CrashPoints, commandText } from './crash-points.ts';

type Sent = Extract<FromClient, { type: 'event' }>['event'];

/** Commands are numbered from here on, so that they never meet the operations that the lab process numbers. */
const firstCommand = 1_000_000;

/** How an operation ended, and what is worth telling of it. */
export interface Outcome extends Partial<Pick<Completion, 'token' | 'lease' | 'error' | 'value' | 'fence' | 'line'>> {
  readonly type: Completion['type'];
}

/** A command to a service. */
export interface Command<T> {
  /** 'redis.set', 'postgres.query' */
  readonly operation: string;
  /** Id of the service. */
  readonly service: string;
  readonly key?: string | undefined;
  /** What is sent. */
  readonly args: unknown;
  /** Where it was asked for, where that is not on the stack any more. */
  readonly line?: SourceLine | undefined;
  /** Its server takes commands in the order in which they are issued: it does not overtake one of its operation that stands. */
  readonly inOrder?: boolean;
  /** What the history tells of the reply; by default all of it, as far as JSON can carry it. */
  told?(reply: T): unknown;
  /** The client's session at that server, now. */
  session?(): string;
  /** Whether an error means that the command was certainly not carried out; any other leaves that open. */
  refused?(error: Error): boolean;
}

/** What is done now: an operation that was asked for. */
interface Current {
  readonly op: number;
  readonly operation: string;
}

/** Records that a watch which a command has set tells of a change. */
export type WatchListener = (key: string, event: string) => void;

export class Tracer {
  readonly name: string;
  #epoch = process.hrtime.bigint();
  readonly #labs: string;
  readonly #offset: number;
  readonly #send: (message: FromClient) => void;
  readonly #current = new AsyncLocalStorage<Current>();
  /** Where this client is to stand. */
  readonly points: CrashPoints;
  #commands: number;
  #lastSent = 0;
  #isOver = false;
  readonly #atEnd = new Set<() => void>();

  /**
   * @param labs folder of the labs: lines of their files are told relative to it
   * @param ordinal of the client in the run, so that numbers of commands are unique in the run
   * @param firstCommand number of the first, where others were sent in an earlier life
   */
  constructor(
    options: { name: string; labs: string; ordinal: number; firstCommand?: number },
    send: (message: FromClient) => void,
  ) {
    this.name = options.name;
    this.#labs = options.labs;
    this.#offset = firstCommand * (options.ordinal + 1);
    this.#commands = options.firstCommand ?? 0;
    this.#send = (message) => {
      if (!this.#isOver) send(message);
    };
    this.points = new CrashPoints((id, at) => this.#send({ type: 'crash-point', client: this.name, id, at }));
  }

  /** The run begins: its clock has this zero. */
  begin(epoch: bigint): void {
    this.#epoch = epoch;
  }

  /** The run is over, and the process stays: nothing more is told, and the client's code stands for good at its next command. */
  end(): void {
    this.#isOver = true;
    for (const close of this.#atEnd) close();
  }

  /** Has something closed at the {@link end}. What it returns takes that back. */
  onEnd(close: () => void): () => void {
    if (this.#isOver) close();
    this.#atEnd.add(close);
    return () => this.#atEnd.delete(close);
  }

  /** Does something, unless the run is over: then whoever waits for it does so for good. */
  unlessEnded<T>(act: () => Promise<T>): Promise<T> {
    return this.#isOver ? never() : act();
  }

  /** Resolves after so many ms; never, when the run is over first. */
  readonly pause = (ms: number): Promise<void> =>
    new Promise((resolve) => {
      const timer = setTimeout(() => {
        forget();
        resolve();
      }, ms);
      const forget = this.onEnd(() => clearTimeout(timer));
    });

  /** Now, ns since the run began. */
  now(): number {
    return Number(process.hrtime.bigint() - this.#epoch);
  }

  /** When this client last sent a command to a service, ns; its lease cannot be older. */
  get lastSent(): number {
    return this.#lastSent;
  }

  /** Tells that this client has a session of this name at a service, and by which library. */
  session(service: string, library: string, id: string): void {
    this.#send({ type: 'session', client: this.name, service, library, id });
  }

  /** Tells that this client can ask a service again, after its connection had broken. */
  connected(service: string): void {
    this.#send({ type: 'connected', client: this.name, service });
  }

  /** Has what follows from `act` count as nothing that an operation does. */
  untraced<T>(act: () => T): T {
    return this.#current.exit(act);
  }

  /** Runs an operation that the lab process asked for, and tells it what became of it. */
  async operation(current: Current, act: () => Promise<Outcome>): Promise<void> {
    const { op } = current;
    let outcome: Outcome;
    try {
      outcome = await this.#current.run(current, act);
    } catch (error) {
      outcome = this.#thrown(error);
    }
    this.#send({ type: 'done', client: this.name, op, outcome });
  }

  /**
   * Runs an operation that another process asks for, and resolves with its reply.
   * @param parent number of the command that asks; without one nothing is recorded
   * @throws what it throws
   */
  async served(
    {
      operation,
      request,
      parent,
    }: { readonly operation: string; readonly request: unknown; readonly parent: number | undefined },
    act: () => Promise<Outcome>,
  ): Promise<unknown> {
    if (parent === undefined) return (await this.#current.exit(act)).value;
    const op = this.#offset + this.#commands++;
    const fields = { process: this.name, operation, op, parent };
    this.#emit({ type: 'invoke', time: this.now(), ...fields, value: toHistoryValue(request) });
    try {
      const { value } = await this.#current.run({ op, operation }, act);
      this.#emit({ type: 'ok', time: this.now(), ...fields, value: toHistoryValue(value) });
      return value;
    } catch (error) {
      this.#emit({ time: this.now(), ...fields, ...this.#thrown(error) });
      throw error;
    }
  }

  /**
   * Records a command to a service, from the moment it is sent to its reply, and stands before or after where the lab says so.
   * A command outside any operation (a library's own greeting) is not recorded.
   */
  command<T>(command: Command<T>, send: (notice: WatchListener, op?: number) => Promise<T>): Promise<T> {
    if (this.#isOver) return never();
    const current = this.#current.getStore();
    if (current === undefined) return send(() => {});
    const { op: parent, operation: during } = current;
    const { operation, service, args, line = this.lineOf(new Error()) } = command;
    const asked = { ...command, line, parent };
    if (!this.points.isArmed) return this.#sent(asked, send);
    const at = { operation, service, args, words: commandText(args).slice(0, 200), parent, during, line };
    const before = this.points[command.inOrder ? 'inLine' : 'at']({ ...at, side: 'before' });
    const sent = before ? before.then(() => this.#sent(asked, send)) : this.#sent(asked, send);
    return sent.finally(() => this.points.at({ ...at, side: 'after' }));
  }

  #sent<T>(
    {
      operation,
      service,
      key,
      args,
      line,
      parent,
      told = toHistoryValue,
      session,
      refused = isRefusal,
    }: Command<T> & { readonly parent: number },
    send: (notice: WatchListener, op?: number) => Promise<T>,
  ): Promise<T> {
    const op = this.#offset + this.#commands++;
    const where = line ? { line } : {};
    const fields = {
      process: this.name,
      operation,
      op,
      parent,
      service,
      ...(key === undefined ? {} : { key }),
      ...where,
    };
    this.#lastSent = this.now();
    this.#emit({ type: 'invoke', time: this.#lastSent, ...fields, value: toHistoryValue(args) });
    const watched = { process: this.name, service, setBy: op, parent, ...where };
    const notice: WatchListener = (about, event) =>
      this.#emit({ type: 'watch', time: this.now(), ...watched, key: about, event });
    const sent = send(notice, op);
    sent.then(
      (reply) =>
        this.#emit({
          type: 'ok',
          time: this.now(),
          ...fields,
          value: told(reply),
          ...(session && { session: session() }),
        }),
      (error: Error) =>
        this.#emit({ type: refused(error) ? 'fail' : 'info', time: this.now(), ...fields, error: error.message }),
    );
    return sent;
  }

  /** What became of an operation that threw: it may have happened all the same. */
  #thrown(error: unknown): Outcome {
    const line = this.lineOf(error);
    return { type: 'info', error: describeThrown(error), ...(line ? { line } : {}) };
  }

  #emit(event: Sent): void {
    this.#send({ type: 'event', client: this.name, event });
  }

  /** The line of the client's own code that an error comes from. */
  lineOf(error: unknown): SourceLine | undefined {
    return error instanceof Error ? clientSourceLine(String(error.stack ?? ''), this.#labs) : undefined;
  }
}

const never = <T>(): Promise<T> => new Promise(() => {});

/** What an error says; anything can be thrown. */
export function describeThrown(error: unknown): string {
  return error instanceof Error ? `${error.name === 'Error' ? '' : `${error.name}: `}${error.message}` : String(error);
}

/** Whether a server has refused a command, which is an answer; any other error leaves the outcome open. */
export function isRefusal(error: unknown): boolean {
  if (!(error instanceof Error)) return false;
  // By what the server has sent, and not by the names of classes: those are others in a bundle.
  const { code, severity } = error as { code?: unknown; severity?: unknown };
  const isPostgres = typeof severity === 'string' && typeof code === 'string' && /^[0-9A-Z]{5}$/.test(code);
  const isMariaDb = typeof (error as { sqlState?: unknown }).sqlState === 'string';
  return isPostgres || isMariaDb || error.name === 'ReplyError';
}

/** So deep a value is told. */
const depth = 4;

/** A value as JSON can carry it: buffers and bigints as text; long text, long lists and what lies deep cut. */
export function toHistoryValue(value: unknown, left = depth): unknown {
  if (typeof value === 'string') return value.length > 500 ? `${value.slice(0, 500)}…` : value;
  if (typeof value === 'bigint') return value.toString();
  if (Buffer.isBuffer(value)) return toHistoryValue(value.toString('utf8'));
  if (Array.isArray(value) && left > 0) return value.slice(0, 50).map((one) => toHistoryValue(one, left - 1));
  if (value === undefined) return null;
  if (value === null || typeof value === 'number' || typeof value === 'boolean') return value;
  if (Object.getPrototypeOf(value) === Object.prototype && left > 0) {
    const fields = Object.entries(value).slice(0, 50);
    return Object.fromEntries(fields.map(([name, field]) => [name, toHistoryValue(field, left - 1)]));
  }
  return toHistoryValue(String(value));
}
