/** A server's place in its group, told as it changes. No server tells of elections, so each is asked again and again. */
import { setTimeout as delay } from 'node:timers/promises';
import { readWithRetries } from './polling.ts';
import type { Observation, Seen, Standing } from './service.ts';

/** Who asks a server about keys with this prefix, which none can have, is told of its standing, under this key. */
export const standingKey = 'standing';

/**
 * Tells of a server's role at once, and whenever it has changed. One that does not answer has told nothing new.
 * @param ask the server itself
 * @param every ms between two questions
 */
export async function observeStanding(
  ask: () => Promise<Standing>,
  every: number,
  saw: (seen: Seen) => void,
): Promise<Observation> {
  let last = '';
  const closing = new AbortController();
  const { signal } = closing;
  const look = async (): Promise<void> => {
    const { role } = await ask();
    if (signal.aborted || role === last) return;
    last = role;
    saw({ key: standingKey, value: role, left: null, cause: 'seen' });
  };
  await look();
  void (async () => {
    while (!signal.aborted) {
      await delay(every);
      await look().catch(() => {});
    }
  })();
  return {
    look: () => readWithRetries(look, signal),
    close: async () => closing.abort(),
  };
}

/** Both of them as one. @throws what keeps the second from beginning; the first is closed then */
export async function together(one: Observation, second: Promise<Observation>): Promise<Observation> {
  const other = await second.catch(async (error) => {
    await one.close();
    throw error;
  });
  return {
    look: async () => void (await Promise.all([one.look(), other.look()])),
    close: async () => void (await Promise.all([one.close(), other.close()])),
  };
}
