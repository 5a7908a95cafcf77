/** Ends a lock workload when no client is making progress, so that the liveness checker can report it. */

import type { Completion, Unrecorded } from '../../../common/protocol/history.ts';
import { isDisruptive } from '../../../engine/search/injection-points.ts';
import { twelveHours } from '../../../engine/search/workload/workload.ts';
import { isCompletion, type Stage } from '../../../engine/stage/stage.ts';
import { isTimeSkip } from '../../../engine/time/checked-history.ts';

export interface StallOptions {
  readonly key: string;
  /** A server that stores the lock. */
  readonly service: string;
  /** Stall timeout in milliseconds. Commands sent within an operation do not count as progress. */
  readonly quiet: number;
  /** Whether a release must wake the next waiter, so that a long sleep is no excuse unless a fault has occurred. */
  readonly wakes?: boolean | undefined;
}

export class StallDetector {
  isStalled = false;
  readonly #pending = new Map<number, (end?: Unrecorded<Completion>) => void>();
  #working = 0;

  constructor(stage: Stage, { key, service, quiet, wakes }: StallOptions) {
    // A client that waited through skipped time may have backed off for as long, so it gets further skips.
    let skips: number | undefined;
    const end = (): void => {
      this.isStalled = true;
      clearTimeout(timer);
      for (const resolve of this.#pending.values()) resolve();
    };
    const onQuiet = async (): Promise<unknown> => {
      if (this.#pending.size === 0 || this.#working > 0) return;
      // If all clients are sleeping, only a new state event shows how long the lock has been free.
      if (!skips || (wakes && !stage.history().some(isDisruptive))) return stage.refreshKey(service, key).then(end);
      skips -= 1;
      await stage.skipTime({ maxSkip: twelveHours / 8 });
      return timer.refresh();
    };
    const timer = setTimeout(() => onQuiet().catch(end), quiet).unref();
    stage.signal.addEventListener('abort', end, { once: true });
    stage.listen((event) => {
      if (isTimeSkip(event) && this.#pending.size > 0) skips ??= 2;
      if (event.type === 'fault' || event.type === 'life' || ('op' in event && event.parent === undefined))
        timer.refresh();
      if (isCompletion(event)) this.#pending.get(event.op)?.(event);
    });
  }

  /** Waits for an operation that was just invoked. Resolves with undefined if the run stalls or ends first. */
  completionOf(op: number): Promise<Unrecorded<Completion> | undefined> {
    const { promise, resolve } = Promise.withResolvers<Unrecorded<Completion> | undefined>();
    this.#pending.set(op, resolve);
    return promise.finally(() => this.#pending.delete(op));
  }

  /** Suspends detection during a long hold. */
  except<T>(work: Promise<T>): Promise<T> {
    this.#working += 1;
    return work.finally(() => this.#working--);
  }
}
