/**
 * Pauses or crashes a simulated process at a command boundary. Each command has two boundaries. The first is just
 * before the command is sent. The second is just before the response is passed to the caller.
 */
import type { Around } from './databases.ts';

export type Side = 'before' | 'after';

/**
 * Identifies a command boundary either by its 1-based number or by a command. For example, `['before', 'COMMIT']` is
 * the boundary before the first command that contains 'COMMIT'.
 */
export type Boundary = number | readonly [side: Side, substring: string];

/** A crash point that pauses a single operation. Other operations in the same process keep running. */
export interface Stop {
  /** Resolves when the process reaches the crash point. */
  readonly reached: Promise<void>;
  go(): void;
}

interface Placed extends Stop {
  readonly boundary: Boundary;
  readonly arrive: () => void;
  readonly gone: Promise<void>;
}

export class Commands {
  #passed = 0;
  #deadFrom = Number.POSITIVE_INFINITY;
  #die: () => void = () => {};
  readonly #stops: Placed[] = [];

  /** The number of boundaries reached so far. */
  get passed(): number {
    return this.#passed;
  }

  /** Wraps a command so that its boundaries are counted. */
  readonly around: Around = async (command, send) => {
    await this.#pass('before', command);
    try {
      return await send();
    } finally {
      await this.#pass('after', command);
    }
  };

  /**
   * Simulates a crash at a boundary by calling `end` and blocking all commands from then on. Resolves after the crash.
   */
  dieAt(boundary: number, end: () => void): Promise<void> {
    const { promise, resolve } = Promise.withResolvers<void>();
    this.#deadFrom = boundary;
    this.#die = () => {
      end();
      resolve();
    };
    return promise;
  }

  stopAt(boundary: Boundary): Stop {
    const [reached, gone] = [Promise.withResolvers<void>(), Promise.withResolvers<void>()];
    const stop = {
      boundary,
      reached: reached.promise,
      arrive: reached.resolve,
      go: gone.resolve,
      gone: gone.promise,
    };
    this.#stops.push(stop);
    return stop;
  }

  async #pass(side: Side, command: string): Promise<void> {
    this.#passed += 1;
    if (this.#passed === this.#deadFrom) this.#die();
    if (this.#passed >= this.#deadFrom) await new Promise(() => {});
    const at = this.#stops.findIndex(({ boundary }) =>
      typeof boundary === 'number' ? boundary === this.#passed : boundary[0] === side && command.includes(boundary[1]),
    );
    const [stop] = at === -1 ? [] : this.#stops.splice(at, 1);
    stop?.arrive();
    await stop?.gone;
  }
}
