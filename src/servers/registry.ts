/** All server types. Each has an entry in `src/common/servers/server-kinds.ts` and a folder of the same name here. */
import { allKinds, type CommonKind, type LabKind, type ServerKind } from '../common/servers/server-kinds.ts';
import type { ClaimableAdmin, ServerProbe } from './core/admin.ts';
import type { ServerDefinition } from './core/server.ts';

// The bundler includes every file that matches this import pattern.
const loaded = allKinds.map(async (kind) => [kind, (await import(`./${kind}/server.ts`)).server]);

export const servers: Readonly<
  Record<CommonKind, ServerDefinition<ClaimableAdmin>> &
    Record<LabKind, ServerDefinition> &
    Record<ServerKind, ServerDefinition<ServerProbe>>
> = Object.fromEntries(await Promise.all(loaded));

/** Returns the admin for a server type. Its client library is not loaded until the first request. */
export function adminOf<Kind extends ServerKind>(kind: Kind): (typeof servers)[Kind]['admin'] {
  return servers[kind].admin;
}
