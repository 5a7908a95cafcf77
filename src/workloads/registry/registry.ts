/** A service registry replicated over several servers, as the labs about partitions use it. */

export interface Registry {
  /** Ids of its servers: 'zookeeper-1'. Each has a client: 'client-1'. */
  readonly servers: readonly string[];
  /** The key under which a server tells where `payments` is. */
  readonly registered: string;
  /** Clients have sessions, and a server hangs up on all of them when it has no leader. */
  readonly hasSessions: boolean;
}

/** What a server takes itself for is told under this key. */
export const roleKey = 'standing';

/** The client that asks a server. */
export function clientOf(server: string): string {
  return server.replace(/^[a-z]+/, 'client');
}

/** Whether a reply names an address. */
export function hasAddress(reply: unknown): reply is { readonly address: string } {
  return typeof (reply as { address?: unknown } | null)?.address === 'string';
}
