import type { ContainerFactory } from '../core/container.ts';
import { consulConfiguration } from './executable.ts';

const target = '/distributed-lab.json';
/** At every address: it is started, too, while it is off the network between the servers. */
const everywhere = { bind_addr: '0.0.0.0', client_addr: '0.0.0.0', ports: { dns: -1, serf_wan: -1 } };

export const consulContainer: ContainerFactory = (_own, peers) => ({
  port: 8500,
  command: ['agent', `-config-file=${target}`],
  files: peers ? [{ target, content: consulConfiguration(peers, everywhere) }] : [],
  access: {},
});
