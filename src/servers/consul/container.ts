import type { ContainerFactory } from '../core/container.ts';
import { consulConfiguration } from './executable.ts';

const target = '/distributed-lab.json';
/** Binds to all interfaces, because the container may start while it is disconnected from the cluster network. */
const everywhere = { bind_addr: '0.0.0.0', client_addr: '0.0.0.0', ports: { dns: -1, serf_wan: -1 } };

export const consulContainer: ContainerFactory = (_secret, peers) => ({
  port: 8500,
  command: ['agent', `-config-file=${target}`],
  files: peers ? [{ target, content: consulConfiguration(peers, everywhere) }] : [],
  access: {},
});
