/** Moments of a run that scenes of services wait for. */
import { isCompletion, type Stage } from '../engine/stage.ts';

/** Resolves when, from now on, a process has sent so many of these commands. */
export function asked(stage: Stage, process: string, operations: readonly string[], times = 1): Promise<void> {
  const { promise, resolve } = Promise.withResolvers<void>();
  let sent = 0;
  const unlisten = stage.listen((event) => {
    if (event.type !== 'invoke' || event.process !== process || !operations.includes(event.operation)) return;
    sent += 1;
    if (sent < times) return;
    unlisten();
    resolve();
  });
  return promise;
}

/** Resolves when the first operation of this kind that a process is asked for, from now on, is over. */
export function firstServed(stage: Stage, process: string, operation: string): Promise<void> {
  const { promise, resolve } = Promise.withResolvers<void>();
  let first: number | undefined;
  const unlisten = stage.listen((event) => {
    if (event.type === 'invoke' && event.process === process && event.operation === operation) first ??= event.op;
    if (!isCompletion(event) || event.op !== first) return;
    unlisten();
    resolve();
  });
  return promise;
}

/** Resolves when a server says, from now on, that `process` waits for a lock. */
export function waits(stage: Stage, process: string): Promise<void> {
  const { promise, resolve } = Promise.withResolvers<void>();
  const unlisten = stage.listen((event) => {
    if (event.type !== 'state' || event.key !== `waiting/${process}` || event.value === null) return;
    unlisten();
    resolve();
  });
  return promise;
}
