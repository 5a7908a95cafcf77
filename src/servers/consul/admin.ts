import { createHash } from 'node:crypto';
import { retryUntilReady, until } from '../../common/platform/timeouts.ts';
import type { Endpoint, ServerAdmin } from '../core/admin.ts';
import { readClusterRole } from './cluster-role.ts';
import { requestConsul, retryDuringElection } from './http-api.ts';
import { observeConsul } from './observer.ts';
import { contentOf } from './stored-data.ts';

/** Timeout in milliseconds for replicating a reset to a server. If the timeout expires, the server is restarted. */
const timeout = 2800;
/** Milliseconds between checks that the reset has been replicated. */
const pollIntervalMs = 10;

async function ready(endpoint: Endpoint, signal: AbortSignal): Promise<{ readonly version: string }> {
  await retryUntilReady(signal, 30, async () => {
    // Only the leader can serve this request, so a successful response proves that this server can reach the leader.
    // After an election, the new leader registers all servers in the catalog.
    const { body: registered } = await requestConsul<unknown[]>(endpoint, '/v1/catalog/service/consul', { signal });
    const { body: peers } = await requestConsul<unknown[]>(endpoint, '/v1/status/peers', { signal });
    if (registered.length < peers.length) throw new Error('not all servers are registered');
  });
  type Self = { readonly Config: { readonly Version: string } };
  const { body } = await retryUntilReady(signal, 30, () => requestConsul<Self>(endpoint, '/v1/agent/self', { signal }));
  return { version: body.Config.Version };
}

/**
 * Deletes all client data and resolves once this server is empty. The rest of the cluster may catch up a moment later.
 * @throws Error if the deletions do not reach this server in time.
 */
async function reset(endpoint: Endpoint): Promise<void> {
  await retryDuringElection(async () => {
    const removals = new Set((await contentOf(endpoint, '')).map(({ removal }) => removal));
    for (const removal of removals) await requestConsul(endpoint, removal.path, removal);
  });
  const isEmpty = async (): Promise<boolean> => (await contentOf(endpoint, '?stale')).length === 0;
  if (!(await until(isEmpty, { pause: pollIntervalMs, limit: timeout })))
    throw new Error('The Consul server did not catch up with its leader in time.');
}

async function fingerprint(endpoint: Endpoint): Promise<string> {
  const items = (await contentOf(endpoint, '?stale')).map(({ is }) => JSON.stringify(is)).sort();
  return createHash('sha256').update(items.join('\n')).digest('hex');
}

/** Manages Consul's keys, sessions and service catalog, excluding the servers' own catalog entries. */
export const consulAdmin: ServerAdmin = {
  kind: 'consul',
  ready,
  reset,
  fingerprint,
  observe: observeConsul,
  standing: readClusterRole,
};
