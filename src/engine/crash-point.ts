/** A place between two commands at which a process of a scene is to stand: there the scene kills it, freezes it or lets it go. */
import type { Boundary } from '../protocol/client.ts';
import type { Cast } from './cast.ts';
import type { Faults } from './faults.ts';
import type { Operation } from './operation.ts';

/** Which boundary; the n-th that fits, by default the first. */
export type Where = Omit<Boundary, 'nth'> & Partial<Pick<Boundary, 'nth'>>;

export class CrashPoint {
  /** Resolves when the process stands there; never, when it does not come there. */
  readonly there: Promise<true>;
  readonly #comes: () => void;
  #takeAway: () => void = () => {};
  #letGo: (() => void) | undefined;

  constructor() {
    const { promise, resolve } = Promise.withResolvers<true>();
    this.there = promise;
    this.#comes = () => resolve(true);
  }

  /**
   * Has a process stand there, and resolves once the process knows.
   * @param faults undefined: the scene's faults are left out, and nothing stands
   */
  static async place(process: string, where: Where, cast: Cast, faults: Faults | undefined): Promise<CrashPoint> {
    const point = new CrashPoint();
    if (!faults) return point;
    point.#takeAway = await cast.crashPoint(process, { nth: 1, ...where }, (at, go) => {
      point.#letGo = faults.struck({ fault: 'stop', target: process, by: 'scene', at }, go);
      point.#comes();
    });
    return point;
  }

  /**
   * Resolves with true when the process stands there; with false when the operation is over before that, and nothing will
   * stand there any more: code may never come to such a place.
   */
  async reached(during: Operation): Promise<boolean> {
    const over = during.done.then(() => false);
    const reached = await Promise.race([this.there, over]);
    if (!reached) this.#takeAway();
    return reached;
  }

  /** Lets it go on, or not stand there at all. */
  letGo(): void {
    this.#takeAway();
    this.#letGo?.();
  }
}
