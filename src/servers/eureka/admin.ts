import { createHash } from 'node:crypto';
import { basename } from 'node:path';
import { retryUntilReady } from '../../platform/timeouts.ts';
import type { Endpoint, ServerAdmin } from '../core/admin.ts';
import { poll } from '../core/polling.ts';
import { cancelAll, type EurekaTarget, type Instance, instancesOf, requestEureka } from './http-api.ts';
import jars from './jars.json' with { type: 'json' };

/** Of the jar that runs: a Eureka does not tell it. */
export const version: string =
  Object.keys(jars)
    .map((path) => /^eureka-core-([\d.]+)\.jar$/.exec(basename(path))?.[1])
    .find(Boolean) ?? '';

/** A server that serves answers within this, ms. */
const limit = 8000;
const at = (endpoint: Endpoint): EurekaTarget => ({ ...endpoint, signal: AbortSignal.timeout(limit) });

/** Whether its lease has run out by the server's own rule. Source: Lease.java of github.com/Netflix/eureka */
async function isOverdue(server: EurekaTarget, { app, instanceId }: Instance): Promise<boolean> {
  // The list of all comes from a cache that heartbeats do not change.
  const { body, date } = await requestEureka<{ instance: Instance }>(server, 'GET', [app, instanceId]);
  const lease = body?.instance.leaseInfo;
  return lease !== undefined && date > lease.lastRenewalTimestamp + 1000 * lease.durationInSecs;
}

/** The hosts of each application ('payments'), and those of them whose lease has run out ('overdue/payments'). */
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

/** Eureka: its registry. */
export const eurekaAdmin: ServerAdmin = {
  kind: 'eureka',

  async ready(endpoint, signal) {
    // It begins empty. And its first answers take longer than a reset may.
    await retryUntilReady(signal, 100, () => cancelAll(at(endpoint)));
    return { version };
  },

  reset: (endpoint) => cancelAll(at(endpoint)),

  async fingerprint(endpoint) {
    const all = (await instancesOf(at(endpoint))).map(({ app, hostName }) => [app, hostName]);
    return createHash('sha256').update(JSON.stringify(all)).digest('hex');
  },

  observe(endpoint, prefixes, saw, onConnection) {
    let before = new Map<string, string>();
    return poll(async () => {
      const now = await contentOf(at(endpoint));
      for (const key of new Set([...before.keys(), ...now.keys()])) {
        if (now.get(key) === before.get(key) || !prefixes.some((prefix) => key.startsWith(prefix))) continue;
        saw({ key, value: now.get(key) ?? null, left: null, cause: now.has(key) ? 'listed' : 'unlisted' });
      }
      before = now;
    }, onConnection);
  },
};
