/** The kinds of servers: each is a line in `src/protocol/server-kinds.ts`, and a folder of its name here. */
import { allKinds, type CommonKind, type ServerKind } from '../protocol/server-kinds.ts';
import type { ClaimableAdmin } from './core/admin.ts';
import type { ServerDefinition } from './core/server.ts';

// The bundler takes in every file that this can name.
const loaded = allKinds.map(async (kind) => [kind, (await import(`./${kind}/server.ts`)).server]);

export const servers: Readonly<
  Record<CommonKind, ServerDefinition<ClaimableAdmin>> & Record<ServerKind, ServerDefinition>
> = Object.fromEntries(await Promise.all(loaded));

/** What a kind of service is. Clients are loaded only when a service is first asked for something. */
export function adminOf<Kind extends ServerKind>(kind: Kind): (typeof servers)[Kind]['admin'] {
  return servers[kind].admin;
}
