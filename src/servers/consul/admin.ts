import { createHash } from 'node:crypto';
import { setTimeout as delay } from 'node:timers/promises';
import { retryUntilReady } from '../../platform/timeouts.ts';
import type { Endpoint, ServerAdmin } from '../core/admin.ts';
import { readClusterRole } from './cluster-role.ts';
import { requestConsul, retryDuringElection } from './http-api.ts';
import { observeConsul } from './observer.ts';
import { contentOf } from './stored-data.ts';

/** Longest that a server may take to hear that all is gone; one that has not by then is started anew, ms. */
const timeout = 2800;
/** Between two questions whether it has, ms. */
const askEvery = 10;

async function ready(endpoint: Endpoint, signal: AbortSignal): Promise<{ readonly version: string }> {
  await retryUntilReady(signal, 30, async () => {
    // The leader answers this, so there is one, and this server knows it. It registers all servers when it begins to lead.
    const { body: registered } = await requestConsul<unknown[]>(endpoint, '/v1/catalog/service/consul', { signal });
    const { body: peers } = await requestConsul<unknown[]>(endpoint, '/v1/status/peers', { signal });
    if (registered.length < peers.length) throw new Error('not all servers are registered');
  });
  type Self = { readonly Config: { readonly Version: string } };
  const { body } = await retryUntilReady(signal, 30, () => requestConsul<Self>(endpoint, '/v1/agent/self', { signal }));
  return { version: body.Config.Version };
}

/**
 * Resolves when this very server has nothing any more: the others of its group may hear of it a moment later.
 * @throws Error when it does not hear of it in time
 */
async function reset(endpoint: Endpoint): Promise<void> {
  await retryDuringElection(async () => {
    const removals = new Set((await contentOf(endpoint, '')).map(({ removal }) => removal));
    for (const removal of removals) await requestConsul(endpoint, removal.path, removal);
  });
  const end = performance.now() + timeout;
  while ((await contentOf(endpoint, '?stale')).length > 0) {
    if (performance.now() > end) throw new Error('It does not follow its leader.');
    await delay(askEvery);
  }
}

async function fingerprint(endpoint: Endpoint): Promise<string> {
  const items = (await contentOf(endpoint, '?stale')).map(({ is }) => JSON.stringify(is)).sort();
  return createHash('sha256').update(items.join('\n')).digest('hex');
}

/** Consul: its catalog of services, but the servers themselves, with its keys and sessions. */
export const consulAdmin: ServerAdmin = {
  kind: 'consul',
  ready,
  reset,
  fingerprint,
  observe: observeConsul,
  standing: readClusterRole,
};
