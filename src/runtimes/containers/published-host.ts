/** How containers of an engine are reached from here. */
import { existsSync } from 'node:fs';
import { hostname } from 'node:os';
import * as v from 'valibot';
import { parseEngineAddress } from './docker-address.ts';
import type { DockerApi } from './docker-api.ts';

export interface PublishedHost {
  /** The host at which published ports answer us. */
  readonly host: string;
  /** The engine's address to publish them at; undefined: all, which only another machine's engine needs. */
  readonly publishAt: string | undefined;
}

const loopback = '127.0.0.1';
const info = v.object({ Name: v.optional(v.string(), ''), OperatingSystem: v.optional(v.string(), '') });
const bridge = v.object({ IPAM: v.object({ Config: v.array(v.object({ Gateway: v.optional(v.string()) })) }) });

/**
 * Loopback, where the engine is on this machine. In a container that uses the engine of its host through the socket (a
 * dev container), loopback is not the engine's: there ports are published at the bridge's gateway, which the machine and
 * its containers reach and the network does not. Docker Desktop cannot publish there, since its engine is in a virtual machine;
 * but its containers reach the loopback of the machine by a name.
 * Source: https://github.com/docker/for-mac/issues/4209 and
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
