/** Reports a server's role in its cluster. Servers do not announce elections, so the role is polled. */

import { closeOnError } from '../platform/close-resource.ts';
import { readWithRetries, repeatUntilAborted } from './polling.ts';
import type { Endpoint, Observation, Observe, Seen, Standing } from './service.ts';

/** Observing this prefix reports the role, under this key. */
export const standingKey = 'standing';

const pollIntervalMs = 50;

/** Extends an observer to report the server's role when {@link standingKey} is among the prefixes. */
export function withClusterRole(observe: Observe, ask: (endpoint: Endpoint) => Promise<Standing>): Observe {
  return async (endpoint, prefixes, saw, onConnection) => {
    const data = await observe(endpoint, prefixes, saw, onConnection);
    if (!prefixes.includes(standingKey)) return data;
    const role = observeRole(() => ask(endpoint), saw);
    return together(data, role);
  };
}

/** Reports the role at once, and whenever it changes. A server that does not answer keeps its last role. */
async function observeRole(ask: () => Promise<Standing>, saw: (seen: Seen) => void): Promise<Observation> {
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
  void repeatUntilAborted(signal, pollIntervalMs, look);
  return {
    look: () => readWithRetries(look, signal),
    close: async () => closing.abort(),
  };
}

/** Combines two observations. If the second fails to start, the first is closed. */
export async function together(one: Observation, second: Promise<Observation>): Promise<Observation> {
  const other = await closeOnError(second, () => one.close());
  return {
    look: async () => void (await Promise.all([one.look(), other.look()])),
    close: async () => void (await Promise.all([one.close(), other.close()])),
  };
}
