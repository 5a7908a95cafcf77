/** The data that clients have stored in Consul: catalog services and nodes, keys and sessions. */

import type { Endpoint } from '../core/admin.ts';
import { type ConsulRequest, ifNotFound, requestConsul } from './http-api.ts';

/** The service name that Consul servers use for their own catalog entries. */
const self = 'consul';

type Request = ConsulRequest & { readonly path: string };

/** A stored service, node, key or session. */
export interface Item {
  /** The values that identify the item. These values are the same on every server in the cluster. */
  readonly is: readonly unknown[];
  /** The request that deletes the item. Several items may share one request. */
  readonly removal: Request;
}

const removalOfKeys: Request = { path: '/v1/kv/?recurse', method: 'DELETE' };

interface Registration {
  readonly ID: string;
  readonly Service: string;
  readonly Address: string;
  readonly Port: number;
}

/**
 * Lists the items stored in Consul.
 * @param mode Pass '?stale' to read this server's local state, or an empty string to read from the leader.
 */
export async function contentOf(endpoint: Endpoint, mode: '' | '?stale'): Promise<Item[]> {
  const read = async <Body>(path: string, none: Body): Promise<Body> =>
    (await requestConsul<Body | null>(endpoint, `/v1/${path}`).catch(ifNotFound(none))).body ?? none;
  type Node = { readonly Node: string; readonly Address: string };
  const [nodes, servers, keys, sessions] = await Promise.all([
    read<Node[]>(`catalog/nodes${mode}`, []),
    read<Node[]>(`catalog/service/${self}${mode}`, []),
    read<{ readonly Key: string; readonly Value: string | null }[]>(`kv/${mode || '?'}&recurse`, []),
    read<{ readonly ID: string }[]>(`session/list${mode}`, []),
  ]);
  const isServer = new Set(servers.map(({ Node }) => Node));
  const registered = await Promise.all(nodes.map((node) => servicesOn(node)));
  return [
    ...registered.flat(),
    ...keys.map(({ Key, Value }) => ({ is: ['key', Key, Value], removal: removalOfKeys })),
    ...sessions.map(({ ID }) => removable(['session'], `session/destroy/${ID}`)),
  ];

  async function servicesOn({ Node, Address }: Node): Promise<Item[]> {
    type Found = { readonly Services: Readonly<Record<string, Registration>> };
    const { Services } = await read<Found>(`catalog/node/${encodeURIComponent(Node)}${mode}`, { Services: {} });
    const services = Object.values(Services)
      .filter(({ Service }) => Service !== self)
      .map(({ ID, Service, Address, Port }) =>
        removable(['service', Node, ID, Service, Address, Port], 'catalog/deregister', { Node, ServiceID: ID }),
      );
    if (isServer.has(Node)) return services;
    return [...services, removable(['node', Node, Address], 'catalog/deregister', { Node })];
  }
}

function removable(is: readonly unknown[], path: string, body?: unknown): Item {
  return { is, removal: { path: `/v1/${path}`, method: 'PUT', body } };
}
