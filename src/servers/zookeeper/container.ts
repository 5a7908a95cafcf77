import type { ContainerFactory, ContainerPeers } from '../core/container.ts';
import { ensembleFlags, javaFlags, zooKeeperConfiguration } from './executable.ts';

/**
 * Maps ZooKeeper settings to the container image's environment variables. All other settings are passed in
 * ZOO_CFG_EXTRA.
 */
const variables: Readonly<Record<string, string>> = {
  tickTime: 'ZOO_TICK_TIME',
  maxClientCnxns: 'ZOO_MAX_CLIENT_CNXNS',
  '4lw.commands.whitelist': 'ZOO_4LW_COMMANDS_WHITELIST',
  'admin.enableServer': 'ZOO_ADMINSERVER_ENABLED',
  initLimit: 'ZOO_INIT_LIMIT',
  syncLimit: 'ZOO_SYNC_LIMIT',
};

export const zooKeeperContainer: ContainerFactory = (_secret, peers) => {
  const settings = Object.entries(zooKeeperConfiguration);
  const named = settings.flatMap(([name, value]) => (variables[name] ? [[variables[name], value]] : []));
  const rest = settings.filter(([name]) => !variables[name]);
  const environment = {
    ...Object.fromEntries(named),
    ZOO_CFG_EXTRA: rest.map(([name, value]) => `${name}=${value}`).join(' '),
    JVMFLAGS: [...javaFlags, ...(peers ? ensembleFlags : [])].join(' '),
    ...(peers && ensembleOf(peers)),
  };
  return { port: 2181, environment, access: {} };
};

/**
 * Returns the ensemble settings, which identify members by IP address. A hostname could resolve to an address on the
 * wrong container network, and the member would then advertise that address to its peers.
 */
function ensembleOf({ id, addresses }: ContainerPeers): Record<string, string> {
  const servers = [...addresses.values()].map((address, i) => `server.${i + 1}=${address}:2888:3888;2181`);
  return { ZOO_MY_ID: String([...addresses.keys()].indexOf(id) + 1), ZOO_SERVERS: servers.join(' ') };
}
