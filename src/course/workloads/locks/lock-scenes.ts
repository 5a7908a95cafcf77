import { inSequence } from '../../../engine/checkers/core/combine-checks.ts';
import { checkLock } from '../../../engine/checkers/locks/granted-and-released.ts';
import type { ClientHandle, Stage } from '../../../engine/stage/stage.ts';
import type { Scene } from '../../lab.ts';

/** The session timeout in the ZooKeeper labs, in milliseconds (three ticks). */
export const sessionTimeout = 1500;
/** Placeholder TTL, because ZooKeeper locks have no lease. */
export const noLease = 0;

export function clientsNamed<Names extends string[]>(
  stage: Stage,
  ...names: Names
): { [I in keyof Names]: ClientHandle } {
  return names.map((name) => stage.client(name)) as { [I in keyof Names]: ClientHandle };
}

/** Makes the holder work for `ms` milliseconds and then release the lock. */
export async function workAndRelease(client: ClientHandle, key: string, ms: number): Promise<void> {
  await client.invoke('work', key, ms).ok();
  await client.invoke('release', key).ok();
}

/** Starts steps that a scene awaits later. Avoids an unhandled rejection if the scene ends or fails before then. */
export function inBackground<T>(steps: () => Promise<T>): Promise<T> {
  const running = steps();
  running.catch(() => {});
  return running;
}

/** Returns a scene's check, which passes the checkers to {@link checkLock} in order. */
export function lockCheck(key: string, ...checkers: Parameters<typeof inSequence>): Scene['check'] {
  return (events) => checkLock(events, key, inSequence(...checkers));
}
