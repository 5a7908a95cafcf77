import { createHash } from 'node:crypto';
import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import {
  firstExecutable,
  inHomebrew,
  notInstalled,
  onPath,
  outputOf,
} from '../../common/platform/executables/find-executable.ts';
import type { InstallSource } from '../../common/platform/executables/install-hints.ts';
import { cacheFolder } from '../../common/platform/files/cache-folder.ts';
import type { ContainerPeers } from '../core/container.ts';
import type { ServerExecutable } from '../core/executable.ts';
import { addressHeader } from './cluster-role.ts';

/** The cluster that a Consul server belongs to. */
export interface ConsulGroup extends ContainerPeers {
  /** Gossip port, if it differs from Consul's default. */
  readonly gossip?: number;
}

/**
 * Returns the configuration for a Consul server that runs as a local process or in a container.
 * To tolerate a busy machine, Raft timeouts are twice those that Consul recommends for production. A leader without a
 * quorum steps down after one second, and the other servers elect a new leader after two to four seconds.
 * Gossip is tuned never to mark a member as failed during a lab, because Consul tries to reconnect to failed members
 * only every 30 seconds.
 * Source: raft_multiplier and gossip_lan in Consul's agent configuration reference.
 */
export function consulConfiguration({ id, addresses, secret, gossip = 8301 }: ConsulGroup, more: object): string {
  const digest = (encoding: 'hex' | 'base64', of = ''): string =>
    createHash('sha256').update(`${secret}${of}`).digest(encoding);
  return JSON.stringify({
    server: true,
    bootstrap_expect: addresses.size,
    node_name: id,
    // Use a deterministic node ID. Otherwise, a server whose data was deleted would generate a new ID and rejoin the
    // cluster as an extra member.
    node_id: digest('hex', id)
      .slice(0, 32)
      .replace(/(.{8})(.{4})(.{4})(.{4})/, '$1-$2-$3-$4-'),
    advertise_addr: addresses.get(id),
    http_config: { response_headers: { [addressHeader]: addresses.get(id) } },
    retry_join: [...addresses].flatMap(([other, address]) => (other === id ? [] : [`${address}:${gossip}`])),
    retry_interval: '300ms',
    encrypt: digest('base64'),
    performance: { raft_multiplier: 2, rpc_hold_timeout: '3s' },
    gossip_lan: { suspicion_mult: 100 },
    autopilot: { cleanup_dead_servers: false },
    // Prevent Consul from writing network coordinates to the Raft log every few seconds.
    disable_coordinates: true,
    leave_on_terminate: false,
    disable_update_check: true,
    log_level: 'warn',
    ...more,
  });
}

const origin: InstallSource = {
  packages: { brew: 'hashicorp/tap/consul', winget: 'Hashicorp.Consul' },
  home: 'https://developer.hashicorp.com/consul/install',
};

async function executable(): Promise<string> {
  const found = await firstExecutable([
    ...onPath('consul'),
    // Few distributions package Consul, so the project's setup scripts install it here.
    join(cacheFolder(), 'consul', 'consul'),
    ...inHomebrew('bin/consul'),
  ]);
  if (!found) throw notInstalled('Consul', origin);
  return found;
}

/** Runs Consul as a cluster member. No lab uses a standalone Consul server. */
export const consulExecutable: ServerExecutable = {
  origin,

  async find() {
    const path = await executable();
    return { path, version: async () => /Consul v(\S+)/.exec(await outputOf(path, ['version']))?.[1] ?? '' };
  },

  async prepare(folder, port, _secret, _signal, peers) {
    if (!peers) throw new Error('Consul can only be started as a member of a cluster.');
    const file = join(folder, 'consul.json');
    const { id, members, secret } = peers;
    // The `server` port carries Raft and RPC traffic, and `serf_lan` carries gossip.
    const gateways = await peers.gateways(['server', 'serf_lan']);
    const addresses = new Map(members.map((member) => [member, gateways.of(member)]));
    const configuration = consulConfiguration(
      { id, addresses, secret, gossip: gateways.ports.serf_lan },
      {
        bind_addr: gateways.own,
        data_dir: join(folder, 'data'),
        // Labs use only the HTTP listener. Bind the other client listeners to this server's own address to avoid port
        // conflicts between servers.
        client_addr: gateways.own,
        addresses: { http: '127.0.0.1' },
        ports: { ...gateways.ports, http: port, dns: -1, serf_wan: -1 },
      },
    );
    await writeFile(file, configuration, { mode: 0o600 });
    const endpoint = { host: '127.0.0.1', port };
    return { command: await executable(), args: ['agent', `-config-file=${file}`], endpoint };
  },
};
