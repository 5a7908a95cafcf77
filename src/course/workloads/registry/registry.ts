/** A replicated service registry, as used by the network partition labs. */

export interface Registry {
  /** Server IDs, such as 'zookeeper-1'. Each server has a matching client, such as 'client-1'. */
  readonly servers: readonly string[];
  /** The state key that holds the address of `payments`. */
  readonly registered: string;
  /**
   * Whether clients use sessions. A session-based server disconnects its clients when it loses contact with the leader.
   */
  readonly hasSessions: boolean;
}

/** The state key under which a server reports its own role. */
export const roleKey = 'standing';

/** Returns the name of the client that is connected to a server. */
export function clientOf(server: string): string {
  return server.replace(/^[a-z]+/, 'client');
}

/** Returns whether a response contains an address. */
export function hasAddress(reply: unknown): reply is { readonly address: string } {
  return typeof (reply as { address?: unknown } | null)?.address === 'string';
}
