/** The kinds of servers: each is a line in `src/protocol/servers.ts`, and a folder of its name here. */
import { allKinds, type CommonKind, type ServiceKind } from '../protocol/servers.ts';
import type { Server } from './core/server.ts';
import type { OwnService } from './service.ts';

// The bundler takes in every file that this can name.
const loaded = allKinds.map(async (kind) => [kind, (await import(`./${kind}/server.ts`)).server]);

export const servers: Readonly<Record<CommonKind, Server<OwnService>> & Record<ServiceKind, Server>> =
  Object.fromEntries(await Promise.all(loaded));

/** What a kind of service is. Clients are loaded only when a service is first asked for something. */
export function serviceOf<Kind extends ServiceKind>(kind: Kind): (typeof servers)[Kind]['service'] {
  return servers[kind].service;
}
