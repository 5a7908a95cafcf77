/** Helpers that wait for events during a run. Each helper ignores events that were recorded before it was called. */

import type { Unrecorded } from '../../../common/protocol/history.ts';
import { isCompletion, type Stage } from '../../../engine/stage/stage.ts';

/** Resolves when `count` events have matched. */
export function waitForEvent(stage: Stage, matches: (event: Unrecorded) => boolean, count = 1): Promise<void> {
  const { promise, resolve } = Promise.withResolvers<void>();
  let matched = 0;
  const unlisten = stage.listen((event) => {
    if (!matches(event) || ++matched < count) return;
    unlisten();
    resolve();
  });
  return promise;
}

/** Resolves when a process has sent `count` of these commands. */
export function waitForCommands(
  stage: Stage,
  process: string,
  operations: readonly string[],
  count = 1,
): Promise<void> {
  const isCommand = (event: Unrecorded): boolean =>
    event.type === 'invoke' && event.process === process && operations.includes(event.operation);
  return waitForEvent(stage, isCommand, count);
}

/**
 * Waits for the process to start its next operation with the given name, and resolves when that operation completes.
 */
export function waitForCompletion(stage: Stage, process: string, operation: string): Promise<void> {
  let first: number | undefined;
  return waitForEvent(stage, (event) => {
    if (event.type === 'invoke' && event.process === process && event.operation === operation) first ??= event.op;
    return isCompletion(event) && event.op === first;
  });
}

/** Resolves when a server reports that `process` is waiting for a lock. */
export function waitUntilBlocked(stage: Stage, process: string): Promise<void> {
  const key = `waiting/${process}`;
  return waitForEvent(stage, (event) => event.type === 'state' && event.key === key && event.value !== null);
}
