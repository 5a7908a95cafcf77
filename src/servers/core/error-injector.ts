/** Makes a server reject commands on one link. Each server's `error-rewriter.ts` implements its protocol. */

import { type Rejection, type ServerErrorCode, serverErrors } from '../../common/servers/server-errors.ts';
import type { ServerKind } from '../../common/servers/server-kinds.ts';
import type { Direction, Interceptor } from '../network/link.ts';
import type { MessageRewriter } from '../network/message-rewriter.ts';
import type { PipeOptions } from '../network/pipe.ts';

/** Returns the errors that a real server could return for a command, given the state of its connection. */
export type PossibleErrors = () => readonly ServerErrorCode[];

/**
 * Returns the error that a command must get, if any, and counts the command as rejected.
 * @param names The names that select the command, in uppercase.
 */
export type TakeError = (names: readonly string[], possible: PossibleErrors) => ServerErrorCode | undefined;

/** Rewrites one connection's traffic. */
export type ErrorRewriter = Readonly<Record<Direction, MessageRewriter>>;

/** Starts the invalid name in a substituted request. The server quotes the name, which identifies its response. */
export const marker = 'dlab_injected_';

const isDecoded = ({ requests, replies }: ErrorRewriter): boolean => !requests.isOpaque && !replies.isOpaque;

/** A protocol's fatal errors are interchangeable, so that a case from MariaDB can run on MySQL, and the reverse. */
const isAlike = (a: ServerErrorCode, b: ServerErrorCode): boolean =>
  a === b || Boolean(serverErrors[a].fatal && serverErrors[b].fatal);

export class ErrorInjector implements Interceptor {
  readonly #server: ServerKind;
  readonly #createRewriter: (take: TakeError) => ErrorRewriter;
  readonly #connections = new Set<ErrorRewriter>();
  #latest: PossibleErrors | undefined;
  #active: (Rejection & { left: number; readonly onDone: () => void }) | undefined;

  constructor(server: ServerKind, createRewriter: (take: TakeError) => ErrorRewriter) {
    this.#server = server;
    this.#createRewriter = createRewriter;
  }

  /** Returns false if the error belongs to another kind of server, or if a connection cannot be decoded. */
  canInject({ error, times = 1 }: Rejection): boolean {
    return times >= 1 && serverErrors[error].server === this.#server && [...this.#connections].every(isDecoded);
  }

  /** @param onDone Called when the last command is rejected, unless {@link stop} is called first. */
  start(rejection: Rejection, onDone: () => void): void {
    this.#active = { ...rejection, left: rejection.times ?? 1, onDone };
  }

  stop(): void {
    this.#active = undefined;
  }

  /** On a link that carries one command at a time, ends any fault and returns that command's possible errors. */
  finishCommand(): PossibleErrors | undefined {
    const latest = this.#latest;
    this.#latest = this.#active = undefined;
    return latest;
  }

  connect(): ReturnType<Interceptor['connect']> {
    const connection: ErrorRewriter = this.#createRewriter((names, possible) => {
      this.#latest = possible;
      const active = this.#active;
      if (!active || (active.command !== undefined && !names.includes(active.command))) return undefined;
      if (!isDecoded(connection) || !possible().some((error) => isAlike(error, active.error))) return undefined;
      if (--active.left < 1) {
        this.stop();
        active.onDone();
      }
      return active.error;
    });
    this.#connections.add(connection);
    const pipe = (direction: Direction): PipeOptions => ({
      intercept(chunk, forward) {
        // An encrypted response could otherwise be mistaken for the start of a long message, and be withheld.
        connection.replies.isOpaque ||= connection.requests.isOpaque;
        const bytes = connection[direction].push(chunk);
        if (bytes.length > 0) forward(bytes);
      },
    });
    return { requests: pipe('requests'), replies: pipe('replies'), close: () => this.#connections.delete(connection) };
  }
}
