/**
 * The commands of one process and their boundaries, two for each: before it is sent, and after its reply has come and
 * before the code gets it. The process can be stopped at a boundary, and can die there.
 */
import type { Around } from './databases.ts';

export type Side = 'before' | 'after';

/** A boundary by its number, from 1; or the first one on that side of a command that has the words. */
export type Boundary = number | readonly [side: Side, words: string];

/** A place at which the process stands until it is let go; other work of it goes on. */
export interface Stop {
  /** Resolves when it is there. */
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

  /** How many boundaries it has come to. */
  get passed(): number {
    return this.#passed;
  }

  /** Goes around each command that is to be counted. */
  readonly around: Around = async (command, send) => {
    await this.#pass('before', command);
    try {
      return await send();
    } finally {
      await this.#pass('after', command);
    }
  };

  /** It dies at its n-th boundary, by calling `end`; no code of it goes on after that. Resolves when it has died. */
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
