/** Detects work that is blocked. No event reports blocking, so it is inferred from the absence of new commands. */
import type { Stage } from '../../stage/stage.ts';

/** How long the processes may send nothing new before they are considered blocked, in milliseconds. */
export const blockedAfter = 200;
/** A poller can vary its commands indefinitely, so a wait ends after this multiple of its quiet period. */
const maxPeriods = 10;

/** Resolves with true when `work` settles, or with false if it is blocked. Repeating a command is not progress. */
export async function finishes(stage: Stage, work: Promise<unknown>, quiet = blockedAfter): Promise<boolean> {
  const { promise, resolve } = Promise.withResolvers<boolean>();
  const timers = [quiet, quiet * maxPeriods].map((ms) => setTimeout(resolve, ms, false));
  const seen = new Set<string>();
  const unlisten = stage.listen((event) => {
    if (event.type !== 'invoke') return;
    const known = seen.size;
    if (seen.add(JSON.stringify([event.process, event.operation, event.value])).size > known) timers[0]?.refresh();
  });
  const done = (): void => resolve(true);
  work.then(done, done);
  const result = await promise;
  unlisten();
  for (const timer of timers) clearTimeout(timer);
  stage.signal.throwIfAborted();
  return result;
}

/** Resolves when the processes have stopped sending new commands. */
export function untilQuiet(stage: Stage, quiet = blockedAfter): Promise<unknown> {
  return finishes(stage, new Promise(() => {}), quiet);
}
