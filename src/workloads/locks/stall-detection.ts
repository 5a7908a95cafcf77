/** Ends a lock workload when no client is making progress. */
import type { Stage } from '../../engine/stage/stage.ts';

export interface StallOptions {
  readonly key: string;
  /** A server that stores the lock. */
  readonly service: string;
  /** Stall timeout in milliseconds. It must exceed the time that any client needs to start or finish an operation. */
  readonly quiet: number;
}

/**
 * Runs a workload until it finishes or stalls. A workload has stalled if `quiet` milliseconds pass without any
 * operation, process lifecycle or fault events. Commands sent within an operation do not count as progress.
 * @param run The workload function. Its argument is a promise that resolves when a stall is detected. The workload can
 * use this promise to avoid starting further operations.
 */
export async function runUntilStalled(
  stage: Stage,
  { key, service, quiet }: StallOptions,
  run: (reached: Promise<void>) => Promise<unknown>,
): Promise<void> {
  const { promise: reached, resolve } = Promise.withResolvers<void>();
  // Record the lock's state when the workload stalls. If all clients are sleeping, no other event shows how long the
  // lock has been free.
  const timer = setTimeout(() => stage.refreshKey(service, key).then(resolve, () => resolve()), quiet);
  const unlisten = stage.listen((event) => {
    const isProgress = event.type === 'fault' || event.type === 'life' || ('op' in event && event.parent === undefined);
    if (isProgress) timer.refresh();
  });
  stage.signal.addEventListener('abort', () => resolve(), { once: true });
  try {
    await Promise.race([run(reached), reached]);
  } finally {
    unlisten();
    clearTimeout(timer);
  }
}
