/** Detects when this process has no pending work. */
import { setTimeout as pause } from 'node:timers/promises';

/**
 * Matches the resource types used to communicate with the lab process. These resources are ignored because they always
 * stay open.
 */
const channels = /^(PipeWrap|TTYWrap)$/;

/**
 * Resolves once no timer, socket or request keeps this process alive. It never resolves if such a resource stays open.
 */
export async function waitUntilIdle(): Promise<void> {
  // An unreferenced timer does not count as an active resource.
  do await pause(5, undefined, { ref: false });
  while (process.getActiveResourcesInfo().some((kind) => !channels.test(kind)));
}
