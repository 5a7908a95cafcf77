/** Reports a server's role in its cluster. Servers do not announce elections, so the role is polled. */

import { closeOnError } from '../../common/platform/close-resource.ts';
import type { ClusterRole, Endpoint, Observation, Observe, ObservedState } from './admin.ts';
import { readWithRetries, repeatUntilAborted } from './polling.ts';

/**
 * The key used to report a server's cluster role. To receive role updates, include this key in the observed prefixes.
 */
export const clusterRoleKey = 'standing';

const pollIntervalMs = 50;

/** Extends an observer to report the server's role when {@link clusterRoleKey} is among the prefixes. */
export function withClusterRole(observe: Observe, readRole: (endpoint: Endpoint) => Promise<ClusterRole>): Observe {
  return async (endpoint, prefixes, onState, onConnection) => {
    const data = await observe(endpoint, prefixes, onState, onConnection);
    if (!prefixes.includes(clusterRoleKey)) return data;
    const role = observeRole(() => readRole(endpoint), onState);
    return combineObservations(data, role);
  };
}

/** Reports the role immediately and whenever it changes. An unresponsive server keeps its last reported role. */
async function observeRole(
  readRole: () => Promise<ClusterRole>,
  onState: (seen: ObservedState) => void,
): Promise<Observation> {
  let last = '';
  const closing = new AbortController();
  const { signal } = closing;
  const refresh = async (): Promise<void> => {
    const { role } = await readRole();
    if (signal.aborted || role === last) return;
    last = role;
    onState({ key: clusterRoleKey, value: role, left: null, cause: 'seen' });
  };
  await refresh();
  void repeatUntilAborted(signal, pollIntervalMs, refresh);
  return {
    refresh: () => readWithRetries(refresh, signal),
    close: async () => closing.abort(),
  };
}

/** Combines two running observers into one. Closes the first observer if the second observer fails to start. */
export async function combineObservations(one: Observation, second: Promise<Observation>): Promise<Observation> {
  const other = await closeOnError(second, () => one.close());
  return {
    refresh: async () => void (await Promise.all([one.refresh(), other.refresh()])),
    close: async () => void (await Promise.all([one.close(), other.close()])),
  };
}
