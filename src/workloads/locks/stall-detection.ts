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
 * Runs a workload until it finishes, or until no operation or fault has started or ended for `quiet` milliseconds.
 * @param run The workload. It receives a promise that resolves on a stall, so it can stop starting operations.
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
