/** Whether a process has anything left to do. */
import { setTimeout as pause } from 'node:timers/promises';

/** What its channels to the lab process are, which stay. */
const channels = /^(PipeWrap|TTYWrap)$/;

/** Resolves when no timer, socket or request keeps this process alive any more; never, when one does for good. */
export async function waitUntilIdle(): Promise<void> {
  // This timer does not count.
  do await pause(5, undefined, { ref: false });
  while (process.getActiveResourcesInfo().some((kind) => !channels.test(kind)));
}
