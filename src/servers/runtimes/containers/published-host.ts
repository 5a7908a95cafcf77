/** Determines how this process can reach an engine's containers. */
import { existsSync } from 'node:fs';
import { hostname } from 'node:os';
import * as v from 'valibot';
import { parseEngineAddress } from './docker-address.ts';
import type { DockerApi } from './docker-api.ts';

export interface PublishedHost {
  /** The host on which this process can reach published ports. */
  readonly host: string;
  /**
   * The bind address for published ports. For a remote container engine, the value is undefined and ports are published
   * on all interfaces.
   */
  readonly publishAt: string | undefined;
}

const loopback = '127.0.0.1';
const info = v.object({ Name: v.optional(v.string(), ''), OperatingSystem: v.optional(v.string(), '') });
const bridge = v.object({ IPAM: v.object({ Config: v.array(v.object({ Gateway: v.optional(v.string()) })) }) });

/**
 * Chooses the address on which to publish ports. With a local engine, ports are normally published on the loopback
 * interface.
 * A dev container may use its host's engine socket, but it does not share the host's loopback interface. In that case,
 * ports are published on the bridge gateway. The gateway is reachable from the host and its containers, but not from
 * other machines.
 * Docker Desktop cannot publish ports on the gateway, because its engine runs in a virtual machine. Instead, its
 * containers reach the host's loopback interface through `host.docker.internal`.
 * Sources: https://github.com/docker/for-mac/issues/4209 and
 * https://docs.docker.com/desktop/features/networking/networking-how-tos/
 */
export async function findPublishedHost(
  engine: DockerApi,
  inContainer = existsSync('/.dockerenv'),
): Promise<PublishedHost> {
  const { host } = parseEngineAddress(engine.address);
  if (host !== undefined && !isLoopback(host)) return { host, publishAt: undefined };
  const local = { host: loopback, publishAt: loopback };
  if (host !== undefined || !inContainer) return local;
  const { Name, OperatingSystem } = v.parse(info, await engine.requestOk('/info'));
  if (Name === hostname()) return local;
  if (OperatingSystem === 'Docker Desktop') return { host: 'host.docker.internal', publishAt: loopback };
  const network = v.safeParse(bridge, (await engine.request('/networks/bridge')).body);
  const gateway = network.success ? network.output.IPAM.Config.find(({ Gateway }) => Gateway)?.Gateway : undefined;
  return gateway ? { host: gateway, publishAt: gateway } : local;
}

function isLoopback(host: string): boolean {
  return host === 'localhost' || host === '::1' || /^127\./.test(host);
}
