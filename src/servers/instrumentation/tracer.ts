/** Timestamps a client's operations and the commands they issue, and sends them to the lab process. */

import { AsyncLocalStorage } from 'node:async_hooks';
import { clientFrames, clientSourceLine } from '../../common/platform/node/stack-trace.ts';
import type { FromClient } from '../../common/protocol/client-messages.ts';
import type { Completion, SourceLine, StackFrame } from '../../common/protocol/history.ts';
import { ConnectionLog } from '../../common/run-model/connection-log.ts';
import { recordedError } from '../../common/servers/server-errors.ts';
import { CrashPoints, commandText } from './crash-points.ts';
import { describeThrown, isRefusal, toHistoryValue } from './recorded-values.ts';

type Sent = Extract<FromClient, { type: 'event' }>['event'];

/**
 * The starting value for command numbers. It is large enough to prevent collisions with the operation numbers assigned
 * by the lab process.
 */
const firstCommand = 1_000_000;
/** A client replaces this function with one that inspects its caller, which is slow. */
const nanoseconds = process.hrtime.bigint;

/** The outcome of an operation, with the details to record. */
export interface Outcome extends Partial<Pick<Completion, 'token' | 'lease' | 'error' | 'value' | 'fence' | 'line'>> {
  readonly type: Completion['type'];
}

/** The line that issued a command, with the calls that led to it. */
export interface CallerLine extends SourceLine {
  readonly stack?: StackFrame[];
}

/** Returns the first frame's line. To keep histories small, it has a stack only if it has callers. */
export function callerLine(stack: StackFrame[]): CallerLine | undefined {
  return stack[0] && { file: stack[0].file, line: stack[0].line, ...(stack.length > 1 && { stack }) };
}

/** A command to a service. */
export interface Command<T> {
  /** Command name, such as 'redis.set' or 'postgres.query'. */
  readonly operation: string;
  /** Service ID. */
  readonly service: string;
  readonly key?: string | undefined;
  /** The arguments sent to the service. */
  readonly args: unknown;
  /** The caller's source line, or null if it is unknown. Set this field if the caller is not on the stack. */
  readonly line?: CallerLine | null | undefined;
  /**
   * Whether the server processes commands in the order they are issued. If so, this command must not overtake a paused
   * command from the same operation.
   */
  readonly inOrder?: boolean;
  /** The connection that carries the command, if it outlives the command. */
  readonly connection?: object;
  /** Returns the transaction status that the server reported with its response, if any. */
  isInTransaction?(hasFailed: boolean): boolean | undefined;
  /** Resolves when a program closes the command's connection. */
  readonly closed?: Promise<unknown>;
  /** Converts the response to the value recorded in the history. Defaults to {@link toHistoryValue}. */
  recorded?(reply: T): unknown;
  /** Returns the ID of the client's current session on the server. */
  session?(): string;
  /**
   * Returns true if the error proves that the command was not executed. After any other error, the outcome is unknown.
   */
  refused?(error: Error): boolean;
}

/** The operation in progress. */
interface Current {
  readonly op: number;
  readonly operation: string;
  /** The top-level operation that it serves, if it is not one itself. */
  readonly request?: number;
  /** The line of the operation's latest command that had one. */
  lastLine?: SourceLine;
}

/** The IDs of a recorded command. */
export interface CommandIds {
  readonly op: number;
  readonly request: number;
}

/** An error that a program reported. It has no stack trace of the program, so it is located by the last command. */
export class ProgramError extends Error {}

/** Records a notification when a watch fires. */
export type WatchListener = (key: string, event: string) => void;

export class Tracer {
  readonly name: string;
  #epoch = nanoseconds();
  readonly #labs: string;
  readonly #offset: number;
  readonly #send: (message: FromClient) => void;
  readonly #current = new AsyncLocalStorage<Current>();
  readonly #connections = new ConnectionLog();
  /** This client's crash points. */
  readonly points: CrashPoints;
  /** Called with every connection attempt and command, including those that are not recorded. */
  onSend: ((work: Promise<unknown>, command?: Command<unknown>) => void) | undefined;
  isStepped = false;
  #commands: number;
  #lastSent = 0;
  #isOver = false;
  readonly #atEnd = new Set<() => void>();

  /**
   * @param labs the labs folder. Lab source paths are recorded relative to this folder.
   * @param ordinal the client's index, which keeps command numbers unique within the run
   * @param firstCommand the command number to continue from after a restart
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
    this.points = new CrashPoints((id, at, command) =>
      this.#send({ type: 'crash-point', client: this.name, id, at, command }),
    );
  }

  /** Starts the run. Timestamps are relative to `epoch`. */
  begin(epoch: bigint): void {
    this.#epoch = epoch;
  }

  /**
   * Ends the run without exiting the process. No more events are sent, and the client's code blocks forever at its next
   * command.
   */
  end(): void {
    this.#isOver = true;
    for (const close of this.#atEnd) close();
    this.#atEnd.clear();
  }

  /** Registers a cleanup callback for {@link end}. Returns a function that unregisters it. */
  onEnd(close: () => void): () => void {
    if (this.#isOver) close();
    this.#atEnd.add(close);
    return () => this.#atEnd.delete(close);
  }

  /** Calls `act`, or returns a promise that never settles if the run has ended. */
  unlessEnded<T>(act: () => Promise<T>): Promise<T> {
    return this.#isOver ? never() : this.#watched(act());
  }

  #watched<T>(work: Promise<T>, command?: Command<T>): Promise<T> {
    this.onSend?.(work, command);
    return work;
  }

  /** Returns the time since the start of the run, in nanoseconds. */
  now(): number {
    return Number(nanoseconds() - this.#epoch);
  }

  /**
   * Time at which this client last sent a command, in nanoseconds. A lease granted by that command cannot have started
   * earlier.
   */
  get lastSent(): number {
    return this.#lastSent;
  }

  /** Reports the ID of this client's session on a service, and the library that opened it. */
  session(service: string, library: string, id: string): void {
    this.#send({ type: 'session', client: this.name, service, library, id });
  }

  /** Reports that this client has reconnected to a service. */
  connected(service: string): void {
    this.#send({ type: 'connected', client: this.name, service });
  }

  /** Runs `act` outside the current operation, so its commands are not recorded. */
  untraced<T>(act: () => T): T {
    return this.#current.exit(act);
  }

  /** Runs an operation requested by the lab process and reports the outcome. */
  async operation(current: Current, act: () => Promise<Outcome>): Promise<void> {
    const { op } = current;
    let outcome: Outcome;
    try {
      outcome = await this.#current.run(current, act);
    } catch (error) {
      outcome = this.#thrown(error, current);
    }
    this.#send({ type: 'done', client: this.name, op, outcome });
  }

  /**
   * Runs an operation requested by another process and returns the response.
   * @param call the calling command; if undefined, nothing is recorded
   * @throws any error that `act` throws.
   */
  async served(
    {
      operation,
      payload,
      call,
    }: { readonly operation: string; readonly payload: unknown; readonly call: CommandIds | undefined },
    act: () => Promise<Outcome>,
  ): Promise<unknown> {
    if (!call) return (await this.#current.exit(act)).value;
    const op = this.#offset + this.#commands++;
    const fields = { process: this.name, operation, op, parent: call.op, request: call.request };
    this.#emit({ type: 'invoke', time: this.now(), ...fields, value: toHistoryValue(payload) });
    const current = { op, operation, request: call.request };
    try {
      const { value } = await this.#current.run(current, act);
      this.#emit({ type: 'ok', time: this.now(), ...fields, value: toHistoryValue(value) });
      return value;
    } catch (error) {
      this.#emit({ time: this.now(), ...fields, ...this.#thrown(error, current) });
      throw error;
    }
  }

  /**
   * Records a command and its response, pausing before or after the command if a crash point matches. Commands outside
   * an operation, such as a library's handshake, are not recorded.
   */
  command<T>(command: Command<T>, write: (onWatch: WatchListener, ids?: CommandIds) => Promise<T>): Promise<T> {
    if (this.#isOver) return never();
    const send: typeof write = (onWatch, ids) => this.#watched(write(onWatch, ids), command);
    const current = this.#current.getStore();
    if (current === undefined) return send(() => {});
    const { op: parent, operation: during, request = parent } = current;
    const op = this.#offset + this.#commands++;
    const { operation, service, args } = command;
    const caller = command.line === undefined ? this.caller() : (command.line ?? undefined);
    const line = caller && { file: caller.file, line: caller.line };
    if (line) current.lastLine = line;
    const issued = { ...command, line: caller, op, parent, request };
    if (this.isStepped) {
      const shown = { operation, service, args: toHistoryValue(args) };
      const held = { command: shown, op, line, parent, inOrder: command.inOrder === true };
      const turn = this.points.hold((id) => {
        const report = (abandoned: boolean): void =>
          this.#send({ type: 'held', client: this.name, held: { ...held, id, abandoned } });
        report(false);
        void command.closed?.then(() => report(true));
      });
      return turn.then(() => this.#sent(issued, send));
    }
    if (!this.points.isArmed) return this.#sent(issued, send);
    const at = { op, operation, service, args, words: commandText(args).slice(0, 200), parent, during, line };
    const before = this.points[command.inOrder ? 'inLine' : 'at']({ ...at, side: 'before' });
    const sent = before ? before.then(() => this.#sent(issued, send)) : this.#sent(issued, send);
    return sent.finally(() => this.points.at({ ...at, side: 'after' }));
  }

  #sent<T>(
    {
      operation,
      service,
      key,
      args,
      line,
      op,
      parent,
      request,
      connection,
      isInTransaction,
      recorded = toHistoryValue,
      session,
      refused = isRefusal,
    }: Command<T> & CommandIds & { readonly parent: number },
    send: (onWatch: WatchListener, ids?: CommandIds) => Promise<T>,
  ): Promise<T> {
    const onConnection = connection && this.#connections.sent(connection, { op, operation, value: args });
    const where = line ? { line: { file: line.file, line: line.line } } : {};
    const fields = {
      process: this.name,
      operation,
      op,
      parent,
      request,
      service,
      ...onConnection?.fields,
      ...(key === undefined ? {} : { key }),
      ...where,
    };
    this.#lastSent = this.now();
    this.#emit({
      type: 'invoke',
      time: this.#lastSent,
      ...fields,
      value: toHistoryValue(args),
      ...(line?.stack && { stack: line.stack }),
    });
    const watched = { process: this.name, service, setBy: op, parent, ...where };
    const onWatch: WatchListener = (about, event) =>
      this.#emit({ type: 'watch', time: this.now(), ...watched, key: about, event });
    const completion = (type: Completion['type']): Extract<Sent, Pick<Completion, 'type'>> => {
      const transaction = onConnection?.completed(type, isInTransaction?.(type !== 'ok'));
      return { type, time: this.now(), ...fields, transaction };
    };
    const sent = send(onWatch, { op, request });
    sent.then(
      (reply) => this.#emit({ ...completion('ok'), value: recorded(reply), ...(session && { session: session() }) }),
      (error: Error) => this.#emit({ ...completion(refused(error) ? 'fail' : 'info'), error: recordedError(error) }),
    );
    return sent;
  }

  /** Returns an indeterminate outcome, because an operation that threw may still have taken effect. */
  #thrown(error: unknown, { lastLine }: Current): Outcome {
    const line = error instanceof ProgramError ? lastLine : this.lineOf(error);
    return { type: 'info', error: describeThrown(error), ...(line ? { line } : {}) };
  }

  #emit(event: Sent): void {
    this.#send({ type: 'event', client: this.name, event });
  }

  /** Returns the line of the client's own code that is running. */
  caller(): CallerLine | undefined {
    const { stackTraceLimit } = Error;
    // The frames of a connector and its pool can fill the default limit.
    Error.stackTraceLimit = 16;
    const error = new Error();
    Error.stackTraceLimit = stackTraceLimit;
    return callerLine(clientFrames(String(error.stack), this.#labs));
  }

  /** Returns the line of the client's own code where an error originated. */
  lineOf(error: unknown): SourceLine | undefined {
    return error instanceof Error ? clientSourceLine(String(error.stack ?? ''), this.#labs) : undefined;
  }
}

const never = <T>(): Promise<T> => new Promise(() => {});
