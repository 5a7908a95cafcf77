/**
 * How a client connects to each kind of server. Loaded kind by kind: most clients speak to one kind, and its library takes
 * longer to load than all of ours.
 */
import type { ClientLink } from '../protocol/client.ts';
import type { Tracer } from './tracer.ts';

export type Connect = (link: ClientLink, tracer: Tracer, service: string) => Promise<unknown>;

/** Loads what connects to a kind of server: `connect` of its folder's `connector.ts`. */
export async function connectorOf(kind: string): Promise<Connect> {
  // The bundler takes in every file that this can name.
  return (await import(`../servers/${kind}/connector.ts`)).connect;
}
