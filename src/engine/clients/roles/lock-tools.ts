/**
 * Opens the connections that are passed to a lock client. The client gets one proxied connection to each server in the
 * lab.
 */
import { loadConnector } from '../load-connector.ts';
import { InvalidClientError, type RoleContext } from './role.ts';

/**
 * The property names under which a client receives its connections to one type of server. `one` names the first
 * connection, and `all` names the array of all connections.
 */
interface ToolNames {
  readonly one: string;
  readonly all?: string;
}

const toolNamesByKind: Readonly<Record<string, ToolNames>> = {
  redis: { one: 'redis', all: 'masters' },
  postgres: { one: 'postgres' },
  zookeeper: { one: 'zookeeper' },
};

/**
 * Connects to all of the lab's servers in parallel.
 * @throws the first connection error.
 */
export async function connectTools({
  links,
  tracer,
}: Pick<RoleContext, 'links' | 'tracer'>): Promise<Readonly<Record<string, unknown>>> {
  const connections = await Promise.all(
    Object.entries(links).map(async ([service, link]) => {
      const names = toolNamesByKind[link.kind];
      const connect = await loadConnector(link.kind);
      if (!names) throw new Error(`A lock client cannot connect to ${service} (server type ${link.kind}).`);
      return { handing: names, connection: await connect(link, tracer, service) };
    }),
  );
  const tools: Record<string, unknown> = {};
  for (const { handing: names, connection } of connections) {
    tools[names.one] ??= connection;
    if (names.all) tools[names.all] = [...((tools[names.all] as unknown[] | undefined) ?? []), connection];
  }
  return tools;
}

/**
 * Wraps the client's tools in a proxy. If the client accesses a connection that this lab does not provide, the proxy
 * throws a clear error instead of returning undefined.
 */
export function guardMissingTools<T extends Readonly<Record<string, unknown>>>(tools: T): T {
  const known = Object.values(toolNamesByKind).flatMap(({ one, all = [] }) => [one, all].flat());
  return new Proxy(tools, {
    get(provided, name) {
      if (typeof name === 'string' && known.includes(name) && !(name in provided)) {
        throw new InvalidClientError(
          `This lab does not provide '${name}'. Available tools: ${Object.keys(provided).join(', ')}.`,
        );
      }
      return Reflect.get(provided, name);
    },
  });
}
