/** Loads the client-side code of a server type on demand, because each driver is slow to load and most clients need only one. */

import type { Tracer } from '../instrumentation/tracer.ts';
import type { WireProtocol } from '../instrumentation/wire/wire-protocol.ts';
import type { ClientLink } from '../protocol/client-messages.ts';

export type Connect = (link: ClientLink, tracer: Tracer, service: string) => Promise<unknown>;

/** Loads what connects to a kind of server: `connect` of its folder's `connector.ts`. */
export async function loadConnector(kind: string): Promise<Connect> {
  // The bundler takes in every file that this can name.
  return (await import(`../servers/${kind}/connector.ts`)).connect;
}

/** Loads the wire protocol of a server type. Undefined if it has none. */
export async function loadWireProtocol(kind: string): Promise<WireProtocol | undefined> {
  try {
    return await import(`../servers/${kind}/connector/wire.ts`);
  } catch {
    return undefined;
  }
}
