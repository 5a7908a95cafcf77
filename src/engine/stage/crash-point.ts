/** A point between two commands where a process waits for the scene to kill, freeze or resume it. */
import type { Boundary } from '../../common/protocol/client-messages.ts';
import type { ActiveFaults } from '../faults/active-faults.ts';
import type { ClientGroup } from '../processes/client-group.ts';
import type { Operation } from './operation.ts';

/** Selects the nth matching command boundary, by default the first. */
export type CrashPointFilter = Omit<Boundary, 'nth'> &
  Partial<Pick<Boundary, 'nth'>> & {
    /** Set if only faulty code is expected to reach the point, so that the scene is complete without it. */
    readonly optional?: true;
  };

export class CrashPoint {
  /** Resolves when the process reaches the crash point. Has no timeout. */
  readonly hit: Promise<true>;
  readonly #onHit: () => void;
  #disarm: () => void = () => {};
  #resume: (() => void) | undefined;
  #isRemoved = false;

  constructor() {
    const { promise, resolve } = Promise.withResolvers<true>();
    this.hit = promise;
    this.#onHit = () => resolve(true);
  }

  /**
   * Sets a crash point and waits for the process to acknowledge it.
   * @param faults The run's active faults. If undefined, faults are disabled and the process never pauses.
   */
  static async arm(
    process: string,
    { optional: _, ...where }: CrashPointFilter,
    group: ClientGroup,
    faults: ActiveFaults | undefined,
  ): Promise<CrashPoint> {
    const point = new CrashPoint();
    if (!faults) return point;
    point.#disarm = await group.crashPoint(process, { nth: 1, ...where }, (hit, go) => {
      point.#resume = faults.recordInjected({ fault: 'stop', target: process, by: 'scene', ...hit }, go);
      point.#onHit();
    });
    return point;
  }

  /**
   * Resolves with true when the process reaches the crash point. If the operation completes without reaching the crash
   * point, removes the crash point and resolves with false.
   */
  async reached(during: Operation): Promise<boolean> {
    const over = during.done.then(() => false);
    const reached = await Promise.race([this.hit, over]);
    if (!reached) this.release();
    return reached;
  }

  get isRemoved(): boolean {
    return this.#isRemoved;
  }

  /** Removes the crash point and resumes the process if it is paused there. */
  release(): void {
    this.#isRemoved = true;
    this.#disarm();
    this.#resume?.();
  }
}
