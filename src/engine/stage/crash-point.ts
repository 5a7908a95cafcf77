/** A place between two commands at which a process of a scene is to stand: there the scene kills it, freezes it or lets it go. */
import type { Boundary } from '../../protocol/client-messages.ts';
import type { ActiveFaults } from '../faults/active-faults.ts';
import type { ClientGroup } from '../processes/client-group.ts';
import type { Operation } from './operation.ts';

/** Which boundary; the n-th that fits, by default the first. */
export type CrashPointFilter = Omit<Boundary, 'nth'> & Partial<Pick<Boundary, 'nth'>>;

export class CrashPoint {
  /** Resolves when the process stands there; never, when it does not come there. */
  readonly hit: Promise<true>;
  readonly #comes: () => void;
  #takeAway: () => void = () => {};
  #letGo: (() => void) | undefined;

  constructor() {
    const { promise, resolve } = Promise.withResolvers<true>();
    this.hit = promise;
    this.#comes = () => resolve(true);
  }

  /**
   * Has a process stand there, and resolves once the process knows.
   * @param faults undefined: the scene's faults are left out, and nothing stands
   */
  static async arm(
    process: string,
    where: CrashPointFilter,
    group: ClientGroup,
    faults: ActiveFaults | undefined,
  ): Promise<CrashPoint> {
    const point = new CrashPoint();
    if (!faults) return point;
    point.#takeAway = await group.crashPoint(process, { nth: 1, ...where }, (at, go) => {
      point.#letGo = faults.recordInjected({ fault: 'stop', target: process, by: 'scene', at }, go);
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
    const reached = await Promise.race([this.hit, over]);
    if (!reached) this.#takeAway();
    return reached;
  }

  /** Lets it go on, or not stand there at all. */
  release(): void {
    this.#takeAway();
    this.#letGo?.();
  }
}
