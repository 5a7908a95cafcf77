import { text } from '../../common/text/text.ts';
import { defineLab, naiveClient, referenceClient } from '../../course/built-in-lab.ts';
import type { Lab } from '../../course/lab.ts';
import { registryScenes } from '../../course/workloads/registry/partition-scenes.ts';
import type { Registry } from '../../course/workloads/registry/registry.ts';
import { part } from '../../engine/processes/process-spec.ts';
import { consulSearch } from './search.ts';

const registry: Registry = {
  servers: ['consul-1', 'consul-2', 'consul-3'],
  registered: 'payments',
  hasSessions: false,
};
const payments = part('payments', {
  file: 'cap-consul/payments.ts',
  operations: ['register'],
  reaches: registry.servers,
});
const { cutFollower, cutLeader } = registryScenes(registry, payments);

export const capConsul: Lab = defineLab({
  id: 'cap-consul',
  track: 'services',
  position: 190,
  services: registry.servers.map((id) => ({ id, kind: 'consul', group: 'consul' })),
  clients: [naiveClient, { id: 'default', title: text('default mode', '默认读') }, referenceClient],
  scenes: [
    { ...cutFollower, failing: ['naive'] },
    { ...cutLeader, failing: ['naive'] },
  ],
  search: consulSearch(registry, cutFollower),
});
