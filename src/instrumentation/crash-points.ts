/** Places between commands at which the lab has a client stand. What comes there waits; whatever else the client does goes on. */
import type { Boundary } from '../protocol/client-messages.ts';
import type { CommandBoundary, SourceLine } from '../protocol/history.ts';

interface Armed {
  readonly boundary: Boundary;
  /** So many that fit may still be passed. */
  left: number;
}

/** A command at one of its two boundaries. */
export interface CommandAtBoundary extends CommandBoundary {
  /** All that is sent. */
  readonly args: unknown;
  /** The operation that issues it. */
  readonly during: string;
  readonly line: SourceLine | undefined;
}

export class CrashPoints {
  readonly #reached: (id: number, at: CommandBoundary) => void;
  readonly #armed = new Map<number, Armed>();
  readonly #standing = new Map<number, () => void>();
  /** By operation and server, when the last command that waits may go. */
  readonly #lines = new Map<string, Promise<unknown>>();

  /** @param reached tells the lab that something stands there now */
  constructor(reached: (id: number, at: CommandBoundary) => void) {
    this.#reached = reached;
  }

  /** Commands that are sent from now on count. */
  arm(id: number, boundary: Boundary): void {
    this.#armed.set(id, { boundary, left: boundary.nth - 1 });
  }

  /** Nothing stands there any more, and what stands there goes on. */
  release(id: number): void {
    this.#armed.delete(id);
    this.#standing.get(id)?.();
    this.#standing.delete(id);
  }

  /** Whether a command that is sent now may have to wait. */
  get isArmed(): boolean {
    return this.#armed.size > 0 || this.#lines.size > 0;
  }

  /** As {@link at}, and behind what its operation has issued to the same server before. */
  inLine(command: CommandAtBoundary): Promise<unknown> | undefined {
    const line = `${command.parent} ${command.service}`;
    const waits = [this.#lines.get(line), this.at(command)];
    if (!waits.some(Boolean)) return undefined;
    const turn = Promise.all(waits);
    this.#lines.set(line, turn);
    void turn.then(() => this.#lines.get(line) === turn && this.#lines.delete(line));
    return turn;
  }

  /** A command is at a boundary. undefined: it goes on at once; otherwise it does when this resolves. */
  at(command: CommandAtBoundary): Promise<void> | undefined {
    let point: number | undefined;
    for (const [id, armed] of this.#armed) {
      if (!fits(armed.boundary, command)) continue;
      armed.left -= 1;
      if (armed.left < 0) point ??= id;
    }
    if (point === undefined) return undefined;
    const { promise, resolve } = Promise.withResolvers<void>();
    this.#armed.delete(point);
    this.#standing.set(point, resolve);
    const { side, operation, service, words, parent } = command;
    this.#reached(point, { side, operation, service, words, parent });
    return promise;
  }
}

function fits(boundary: Boundary, at: CommandAtBoundary): boolean {
  const { words, line } = boundary;
  return (
    (['side', 'operation', 'service', 'during'] as const).every((name) => (boundary[name] ?? at[name]) === at[name]) &&
    (line === undefined || (line.file === at.line?.file && line.line === at.line.line)) &&
    (words === undefined || commandText(at.args).toLowerCase().includes(words.toLowerCase()))
  );
}

/** What is sent, in one line: a statement, a command's arguments, a request. */
export function commandText(args: unknown): string {
  const parts = Array.isArray(args) ? args : [args];
  const words = parts.map((one) => (typeof one === 'object' && one !== null ? JSON.stringify(one) : String(one)));
  return words.join(' ').replace(/\s+/g, ' ');
}
