import { createHash } from 'node:crypto';
import { basename } from 'node:path';
import { retryUntilReady } from '../../common/platform/timeouts.ts';
import type { Endpoint, ServerAdmin } from '../core/admin.ts';
import { poll } from '../core/polling.ts';
import { cancelAll, type EurekaTarget, type Instance, instancesOf, requestEureka } from './http-api.ts';
import jars from './jars.json' with { type: 'json' };

/** The version in the JAR's file name, since Eureka does not report its version. */
export const version: string =
  Object.keys(jars)
    .map((path) => /^eureka-core-([\d.]+)\.jar$/.exec(basename(path))?.[1])
    .find(Boolean) ?? '';

/** The request timeout in milliseconds, which is long enough for any healthy server to respond. */
const limit = 8000;
const at = (endpoint: Endpoint): EurekaTarget => ({ ...endpoint, signal: AbortSignal.timeout(limit) });

/**
 * Returns whether the instance's lease has expired, using the server's own rule. Source: Lease.java in
 * github.com/Netflix/eureka
 */
async function isOverdue(server: EurekaTarget, { app, instanceId }: Instance): Promise<boolean> {
  // Fetch the instance directly, because the full list comes from a cache that heartbeats do not update.
  const { body, date } = await requestEureka<{ instance: Instance }>(server, 'GET', [app, instanceId]);
  const lease = body?.instance.leaseInfo;
  return lease !== undefined && date > lease.lastRenewalTimestamp + 1000 * lease.durationInSecs;
}

/**
 * Returns a map from each application name, such as 'payments', to the application's hosts. Hosts with expired leases
 * are also listed under a second key, such as 'overdue/payments'.
 */
async function contentOf(server: EurekaTarget): Promise<Map<string, string>> {
  const content = new Map<string, string>();
  for (const instance of await instancesOf(server)) {
    const app = instance.app.toLowerCase();
    for (const key of (await isOverdue(server, instance)) ? [app, `overdue/${app}`] : [app]) {
      content.set(key, [content.get(key) ?? [], instance.hostName].flat().join(', '));
    }
  }
  return content;
}

/** Manages Eureka's service registry. */
export const eurekaAdmin: ServerAdmin = {
  kind: 'eureka',

  async ready(endpoint, signal) {
    // Check readiness by resetting the server. The reset is harmless because the server starts empty. Without this
    // warm-up request, the first real reset would be too slow.
    await retryUntilReady(signal, 100, () => cancelAll(at(endpoint)));
    return { version };
  },

  reset: (endpoint) => cancelAll(at(endpoint)),

  async fingerprint(endpoint) {
    const all = (await instancesOf(at(endpoint))).map(({ app, hostName }) => [app, hostName]);
    return createHash('sha256').update(JSON.stringify(all)).digest('hex');
  },

  observe(endpoint, prefixes, onState, onConnection) {
    let before = new Map<string, string>();
    return poll(async () => {
      const now = await contentOf(at(endpoint));
      for (const key of new Set([...before.keys(), ...now.keys()])) {
        if (now.get(key) === before.get(key) || !prefixes.some((prefix) => key.startsWith(prefix))) continue;
        onState({ key, value: now.get(key) ?? null, left: null, cause: now.has(key) ? 'listed' : 'unlisted' });
      }
      before = now;
    }, onConnection);
  },
};
