/** What others than its servers have put into a Consul: services and nodes of the catalog, keys, sessions. */

import type { Endpoint } from '../core/admin.ts';
import { type ConsulRequest, ifNotFound, requestConsul } from './http-api.ts';

/** The name under which servers register themselves. */
const self = 'consul';

type Request = ConsulRequest & { readonly path: string };

/** One of them. */
export interface Item {
  /** All that tells it from others, the same in each Consul that has it. */
  readonly is: readonly unknown[];
  /** The request that takes it out again; several may go by the same. */
  readonly removal: Request;
}

const removalOfKeys: Request = { path: '/v1/kv/?recurse', method: 'DELETE' };

interface Registration {
  readonly ID: string;
  readonly Service: string;
  readonly Address: string;
  readonly Port: number;
}

/** @param mode '?stale': as this very server has it; '': as the leader has it */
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
