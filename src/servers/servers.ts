/** The kinds of servers: each is a line in `src/protocol/servers.ts`, and a folder of its name here. */
import { allKinds, type CommonKind, type ServiceKind } from '../protocol/servers.ts';
import type { Text } from '../protocol/text.ts';
import type { ContainerFactory } from './container.ts';
import type { Program } from './program.ts';
import type { OwnService, Service } from './service.ts';

/** What a folder's `server.ts` exports as `server`. Its `connector.ts` is for the clients' processes. */
export interface Server<Kind extends Service = Service> {
  readonly service: Kind;
  /** How it is run on this machine. */
  readonly program: Program;
  /** What its image is told. */
  readonly container: ContainerFactory;
  /** Fetches what neither a machine nor an image has of it, unless that is in the cache. @throws HumanError 'not-fetched' */
  fetch?(signal: AbortSignal, progress: (progress: { text: Text; fraction: number }) => void): Promise<void>;
}

// The bundler takes in every file that this can name.
const loaded = allKinds.map(async (kind) => [kind, (await import(`./${kind}/server.ts`)).server]);

export const servers: Readonly<Record<CommonKind, Server<OwnService>> & Record<ServiceKind, Server>> =
  Object.fromEntries(await Promise.all(loaded));

/** What a kind of service is. Clients are loaded only when a service is first asked for something. */
export function serviceOf<Kind extends ServiceKind>(kind: Kind): (typeof servers)[Kind]['service'] {
  return servers[kind].service;
}
