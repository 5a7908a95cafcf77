/** What an observer has seen, and waiting for it to see more. */
import type { ObservedState } from '../../../src/servers/core/admin.ts';

export class Observations {
  readonly all: ObservedState[] = [];
  #wake = Promise.withResolvers<void>();

  readonly saw = (seen: ObservedState): void => {
    this.all.push(seen);
    this.#wake.resolve();
    this.#wake = Promise.withResolvers();
  };

  /**
   * The first sighting, from now on or before, that `is` accepts and that comes after those already taken.
   * @throws after 15 s, with all that was seen
   */
  async next(is: (seen: ObservedState) => boolean): Promise<ObservedState> {
    const limit = AbortSignal.timeout(15_000);
    const { promise: late, reject } = Promise.withResolvers<never>();
    limit.addEventListener('abort', () => reject(new Error(`not seen; seen were ${JSON.stringify(this.all)}`)));
    late.catch(() => {});
    for (;;) {
      const found = this.all.findIndex(is);
      if (found >= 0) return this.all.splice(0, found + 1).at(-1) as ObservedState;
      await Promise.race([this.#wake.promise, late]);
    }
  }
}
