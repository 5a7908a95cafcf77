import { text } from '../../common/text/text.ts';
import { defineLab, naiveClient, referenceClient } from '../../course/built-in-lab.ts';
import type { Lab } from '../../course/lab.ts';
import { registryScenes } from '../../course/workloads/registry/partition-scenes.ts';
import type { Registry } from '../../course/workloads/registry/registry.ts';
import { registrySearch } from '../../course/workloads/registry/registry-search.ts';
import { part } from '../../engine/processes/process-spec.ts';

/**
 * Session timeout in milliseconds. A client disconnects if it gets no response for two thirds of the timeout. That
 * period must be long enough for an election on a busy machine. A connection attempt is retried after one third of the
 * timeout.
 */
const sessionTimeout = 18_000;

export const registry: Registry = {
  servers: ['zookeeper-1', 'zookeeper-2', 'zookeeper-3'],
  registered: '/services/payments',
  hasSessions: true,
};
const payments = part('payments', {
  file: 'cap/payments.ts',
  operations: ['register', 'confirm'],
  reaches: registry.servers,
});
const { cutFollower, cutLeader, deposedLeader } = registryScenes(registry, payments);

export const cap: Lab = defineLab({
  id: 'cap',
  track: 'services',
  position: 180,
  services: registry.servers.map((id) => ({ id, kind: 'zookeeper', group: 'ensemble', sessionTimeout })),
  clients: [naiveClient, { id: 'sync', title: text('with sync', '加 sync') }, referenceClient],
  starter: 'naive',
  scenes: [
    { ...cutFollower, failing: ['naive'] },
    { ...cutLeader, failing: ['naive'] },
    { ...deposedLeader, failing: ['naive', 'sync'] },
  ],
  search: registrySearch(registry, cutFollower),
});
