/** The end of a lock's run in which nobody gets on any more. */
import type { Stage } from '../../engine/stage/stage.ts';

export interface StallOptions {
  readonly key: string;
  /** One that keeps it. */
  readonly service: string;
  /** Longer than any client can need to begin or end something, ms. */
  readonly quiet: number;
}

/**
 * Has something played until it is over, or until no client has begun or ended anything for long, and no fault either.
 * @param run is handed what resolves then, so that it begins nothing more
 */
export async function runUntilStalled(
  stage: Stage,
  { key, service, quiet }: StallOptions,
  run: (reached: Promise<void>) => Promise<unknown>,
): Promise<void> {
  const { promise: reached, resolve } = Promise.withResolvers<void>();
  // Where all sleep and the lock is free, nothing else on the history would show how long that has lasted.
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
