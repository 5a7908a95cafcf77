/** Collects the states that an observer reports, and lets tests wait for a specific state. */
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
   * Returns the first state that matches `is`, waiting for it if necessary. Consumes that state and all earlier ones.
   * @throws Error with the unconsumed states if none matches within 15 s.
   */
  async next(is: (seen: ObservedState) => boolean): Promise<ObservedState> {
    const limit = AbortSignal.timeout(15_000);
    const { promise: late, reject } = Promise.withResolvers<never>();
    limit.addEventListener('abort', () =>
      reject(new Error(`Timed out waiting for a matching state. Observed: ${JSON.stringify(this.all)}`)),
    );
    late.catch(() => {});
    for (;;) {
      const found = this.all.findIndex(is);
      if (found >= 0) return this.all.splice(0, found + 1).at(-1) as ObservedState;
      await Promise.race([this.#wake.promise, late]);
    }
  }
}
