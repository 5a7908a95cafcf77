import { createHash } from 'node:crypto';
import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import {
  firstExecutable,
  inHomebrew,
  notInstalled,
  onPath,
  outputOf,
} from '../../platform/executables/find-executable.ts';
import type { InstallSource } from '../../platform/executables/install-hints.ts';
import { cacheFolder } from '../../platform/files/cache-folder.ts';
import type { ContainerPeers } from '../core/container.ts';
import type { ServerExecutable } from '../core/executable.ts';
import { addressHeader } from './cluster-role.ts';

/** The group of a server. */
export interface ConsulGroup extends ContainerPeers {
  /** Where they gossip, if that is not Consul's own port. */
  readonly gossip?: number;
}

/**
 * Configuration of a Consul server of ours, in its own process or in a container. Raft's times are twice those
 * that Consul advises for production, for a machine that has more to do: a leader without a majority steps down after a second,
 * and the others elect another after two to four.
 * The gossip gives nobody up within a lab: who was would be looked for only every 30 s.
 * Source: Consul's agent configuration reference; raft_multiplier, gossip_lan.
 */
export function consulConfiguration({ id, addresses, secret, gossip = 8301 }: ConsulGroup, more: object): string {
  const digest = (encoding: 'hex' | 'base64', of = ''): string =>
    createHash('sha256').update(`${secret}${of}`).digest(encoding);
  return JSON.stringify({
    server: true,
    bootstrap_expect: addresses.size,
    node_name: id,
    // Its own would be lost with its data, and who came back empty would be a fourth of three.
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
    // They would be written to Raft's log every few seconds.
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
    // Few distributions have a package of it; the project's own scripts put it there.
    join(cacheFolder(), 'consul', 'consul'),
    ...inHomebrew('bin/consul'),
  ]);
  if (!found) throw notInstalled('Consul', origin);
  return found;
}

/** A server among others: labs have none that stands alone. */
export const consulExecutable: ServerExecutable = {
  origin,

  async find() {
    const path = await executable();
    return { path, version: async () => /Consul v(\S+)/.exec(await outputOf(path, ['version']))?.[1] ?? '' };
  },

  async prepare(folder, port, _own, _signal, peers) {
    if (!peers) throw new Error('Consul was started without a group.');
    const file = join(folder, 'consul.json');
    const { id, members, secret } = peers;
    // For Raft and requests, and for gossip.
    const gates = await peers.gateways(['server', 'serf_lan']);
    const addresses = new Map(members.map((member) => [member, gates.of(member)]));
    const configuration = consulConfiguration(
      { id, addresses, secret, gossip: gates.ports.serf_lan },
      {
        bind_addr: gates.own,
        data_dir: join(folder, 'data'),
        // What else it may listen at is of no use here, and must not meet the others'.
        client_addr: gates.own,
        addresses: { http: '127.0.0.1' },
        ports: { ...gates.ports, http: port, dns: -1, serf_wan: -1 },
      },
    );
    await writeFile(file, configuration, { mode: 0o600 });
    const endpoint = { host: '127.0.0.1', port };
    return { command: await executable(), args: ['agent', `-config-file=${file}`], endpoint };
  },
};
