/** Observing a server that tells of no change by itself. */
import { setTimeout as delay } from 'node:timers/promises';
import type { Observation } from './service.ts';

/** Between two readings, ms. */
const pause = 100;

/** Reads now and then again and again, one reading after the other. @throws what the first one throws */
export async function poll(read: (signal: AbortSignal) => Promise<void>): Promise<Observation> {
  const closing = new AbortController();
  const { signal } = closing;
  let last: Promise<unknown> = Promise.resolve();
  const look = (): Promise<void> => {
    const reading = last.then(() => read(signal));
    last = reading.catch(() => {});
    return reading;
  };
  await look();
  const following = (async () => {
    // A server that is struck does not answer, and is asked again.
    while (!signal.aborted)
      await delay(pause, undefined, { signal })
        .then(look)
        .catch(() => {});
  })();
  return {
    look,
    async close() {
      closing.abort();
      await following;
    },
  };
}
