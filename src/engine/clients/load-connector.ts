/** Loads each server type's connector on demand. Drivers are slow to load, and most clients need only one driver. */

import type { ClientLink } from '../../common/protocol/client-messages.ts';
import { protocolOf } from '../../common/servers/server-kinds.ts';
import type { Tracer } from '../../servers/instrumentation/tracer.ts';
import type { WireProtocol } from '../../servers/instrumentation/wire/wire-protocol.ts';

export type Connect = (link: ClientLink, tracer: Tracer, service: string) => Promise<unknown>;

/** Loads the `connect` function from a server type's `connector.ts`. */
export async function loadConnector(kind: string): Promise<Connect> {
  // The bundler treats this dynamic import as a glob and includes every matching file.
  return (await import(`../../servers/${protocolOf(kind)}/connector.ts`)).connect;
}

/** Loads the wire protocol of a server type, or returns undefined if it has none. */
export async function loadWireProtocol(kind: string): Promise<WireProtocol | undefined> {
  try {
    return await import(`../../servers/${protocolOf(kind)}/connector/wire.ts`);
  } catch {
    return undefined;
  }
}
