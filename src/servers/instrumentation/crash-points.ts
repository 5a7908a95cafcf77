/**
 * Implements crash points, which pause a client's code between commands. Only the code that reaches the crash point
 * waits. Everything else in the client keeps running.
 */
import type { Boundary } from '../../common/protocol/client-messages.ts';
import type { CommandBoundary, SourceLine } from '../../common/protocol/history.ts';
import { analyzeCommand, isStatement } from '../../common/sql/analyze.ts';
import { matchesPhrase } from '../../common/sql/predicates.ts';

interface Armed {
  readonly boundary: Boundary;
  /** Number of matching commands to let through before pausing. */
  left: number;
}

/** A command that is about to be sent or has just completed. */
export interface CommandAtBoundary extends CommandBoundary {
  readonly op: number;
  /** The command's full arguments. */
  readonly args: unknown;
  /** Name of the operation that issues the command. */
  readonly during: string;
  readonly line: SourceLine | undefined;
}

export class CrashPoints {
  readonly #reached: (id: number, at: CommandBoundary, op: number) => void;
  readonly #armed = new Map<number, Armed>();
  readonly #paused = new Map<number, () => void>();
  /** Promises that resolve when the last queued command may proceed, keyed by operation and server. */
  readonly #lines = new Map<string, Promise<unknown>>();

  /** Counts down, because the IDs of crash points count up. */
  #lastHeld = 0;

  /** @param reached notifies the lab that a command has paused at a crash point */
  constructor(reached: (id: number, at: CommandBoundary, op: number) => void) {
    this.#reached = reached;
  }

  /** Sets a crash point. `boundary.nth` counts only the matching commands that are sent after this call. */
  arm(id: number, boundary: Boundary): void {
    this.#armed.set(id, { boundary, left: boundary.nth - 1 });
  }

  /** Removes a crash point and resumes any command that is paused there. */
  release(id: number): void {
    this.#armed.delete(id);
    this.#paused.get(id)?.();
    this.#paused.delete(id);
  }

  /** Pauses a command unconditionally, until {@link release} is called with the ID that `announce` receives. */
  hold(announce: (id: number) => void): Promise<void> {
    return new Promise((resolve) => {
      this.#paused.set(--this.#lastHeld, resolve);
      announce(this.#lastHeld);
    });
  }

  /** Whether a command that is sent now may have to wait. */
  get isArmed(): boolean {
    return this.#armed.size > 0 || this.#lines.size > 0;
  }

  /**
   * Like {@link at}, but preserves command order. The command also waits for any paused commands that its operation has
   * already issued to the same server.
   */
  inLine(command: CommandAtBoundary): Promise<unknown> | undefined {
    const line = `${command.parent} ${command.service}`;
    const waits = [this.#lines.get(line), this.at(command)];
    if (!waits.some(Boolean)) return undefined;
    const turn = Promise.all(waits);
    this.#lines.set(line, turn);
    void turn.then(() => this.#lines.get(line) === turn && this.#lines.delete(line));
    return turn;
  }

  /**
   * Checks a command against the armed crash points. Returns a promise that resolves when the command is resumed, or
   * undefined if it can proceed immediately.
   */
  at(command: CommandAtBoundary): Promise<void> | undefined {
    let point: number | undefined;
    for (const [id, armed] of this.#armed) {
      if (!matches(armed.boundary, command)) continue;
      armed.left -= 1;
      if (armed.left < 0) point ??= id;
    }
    if (point === undefined) return undefined;
    const { promise, resolve } = Promise.withResolvers<void>();
    this.#armed.delete(point);
    this.#paused.set(point, resolve);
    const { side, operation, service, words, parent } = command;
    this.#reached(point, { side, operation, service, words, parent }, command.op);
    return promise;
  }
}

function matches(boundary: Boundary, at: CommandAtBoundary): boolean {
  const { words, line } = boundary;
  return (
    (['side', 'operation', 'service', 'during'] as const).every((name) => (boundary[name] ?? at[name]) === at[name]) &&
    (line === undefined || (line?.file === at.line?.file && line?.line === at.line?.line)) &&
    (words === undefined || matchesWords(at, words))
  );
}

/** Matches SQL by meaning if `words` names a command or a write. Otherwise, searches the command's text. */
function matchesWords({ operation, args }: CommandAtBoundary, words: string): boolean {
  const byMeaning = isStatement(operation)
    ? matchesPhrase(analyzeCommand({ operation, value: args }), words)
    : undefined;
  return byMeaning ?? commandText(args).toLowerCase().includes(words.toLowerCase());
}

/** Formats a statement, a request or a command's arguments as a single line. */
export function commandText(args: unknown): string {
  const parts = Array.isArray(args) ? args : [args];
  const words = parts.map((one) => (typeof one === 'object' && one !== null ? JSON.stringify(one) : String(one)));
  return words.join(' ').replace(/\s+/g, ' ');
}
