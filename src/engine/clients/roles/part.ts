/**
 * Runs one lab component, called a "part", in a client process. A part is an exported factory function. The function
 * receives the server connections and returns an object with one method per operation.
 */

import type { ZooKeeper } from '../../../common/learner-api/api.ts';
import type { ClientEntry } from '../../../common/protocol/client-messages.ts';
import { isDatabase } from '../../../common/servers/server-kinds.ts';
import type { Tracer } from '../../../servers/instrumentation/tracer.ts';
import { connectPostgresDatabase } from '../../../servers/postgres/connector.ts';
import { maxBodyBytes, toBoundedJson } from '../json-body.ts';
import { loadConnector } from '../load-connector.ts';
import { createPause } from '../time/client-clock.ts';
import { InvalidClientError, type Role, type RoleContext } from './role.ts';

type Members = Readonly<Record<string, unknown>>;

export async function partRole(
  context: RoleContext,
  { part, operations }: Extract<ClientEntry, { readonly part: string }>,
): Promise<Role> {
  const { code, name, call } = context;
  const factory = code[part] as ((tools: Members) => Members) | undefined;
  if (typeof factory !== 'function')
    throw new InvalidClientError(`The file does not export the part '${part}' as a function.`);
  const tools = await connectServers(context);
  const instance = factory({ ...tools, name, call, pause: createPause(context.tracer) });
  const role: Record<string, Role[string]> = {};
  const offered = Object.keys(instance ?? {}).filter((key) => typeof instance[key] === 'function');
  for (const operation of new Set([...operations, ...offered])) {
    const act = instance?.[operation];
    if (typeof act !== 'function') throw new InvalidClientError(`The part '${part}' has no method ${operation}().`);
    role[operation] = async (_key, request) => ({
      type: 'ok',
      value: toBoundedJson(
        await act.call(instance, request),
        `The response from ${operation}() is longer than ${maxBodyBytes} bytes.`,
      ),
    });
  }
  return role;
}

/**
 * Connects to the process's servers and returns the connections.
 * Connections are grouped by server type and keyed by server ID. For example, Consul connections are in `consuls`, and
 * SQL connections are in `databases`. If there is only one server of a type, its connection is also available under the
 * singular name, such as `consul`. Redis connections are named after their server IDs, such as `broker` or `redis`.
 * If there are several ZooKeeper servers, sessions are opened on demand so that an unreachable server does not block
 * access to the other servers.
 * @throws the first connection error.
 */
async function connectServers({ links, tracer }: RoleContext): Promise<Members> {
  const groups = Map.groupBy(Object.entries(links), ([, { kind }]) => (isDatabase(kind) ? 'database' : kind));
  const connecting = [...groups].map(async ([name, group]): Promise<Members> => {
    if (name === 'zookeeper' && group.length > 1) return { session: beginSession(Object.fromEntries(group), tracer) };
    const opened = group.map(async ([id, link]) => {
      const connect = link.kind === 'postgres' ? connectPostgresDatabase : await loadConnector(link.kind);
      return [id, await connect(link, tracer, id)] as const;
    });
    const all = Object.fromEntries(await Promise.all(opened));
    return name === 'redis' ? all : { [`${name}s`]: all, ...ifSingle(name, all) };
  });
  return Object.assign({ databases: {} }, ...(await Promise.all(connecting)));
}

/** Returns `{ [name]: connection }` if there is exactly one connection. Otherwise, returns an empty object. */
function ifSingle(name: string, all: Readonly<Record<string, unknown>>): Members {
  const [one, another] = Object.values(all);
  return one && !another ? { [name]: one } : {};
}

function beginSession(servers: RoleContext['links'], tracer: Tracer): (server: string) => Promise<ZooKeeper> {
  return async (server) => {
    const link = servers[server];
    if (!link) throw new Error(`This process has no link to ${server}.`);
    const { connectZooKeeper } = await import('../../../servers/zookeeper/connector.ts');
    return tracer.unlessEnded(() => connectZooKeeper(link, tracer, server));
  };
}
