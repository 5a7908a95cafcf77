/** The role of a process that runs a part: a named export with operations, which is handed what the process reaches. */

import type { Tracer } from '../../instrumentation/tracer.ts';
import type { ZooKeeper } from '../../learner-api/api.ts';
import type { ClientEntry } from '../../protocol/client-messages.ts';
import { isDatabase } from '../../protocol/server-kinds.ts';
import { connectPostgresDatabase } from '../../servers/postgres/connector.ts';
import { maxBodyBytes, toBoundedJson } from '../json-body.ts';
import { loadConnector } from '../load-connector.ts';
import { InvalidClientError, type Role, type RoleContext } from './role.ts';

type Handed = Readonly<Record<string, unknown>>;

export async function partRole(
  context: RoleContext,
  { part, operations }: Extract<ClientEntry, { readonly part: string }>,
): Promise<Role> {
  const { code, name, call } = context;
  const factory = code[part] as ((tools: Handed) => Handed) | undefined;
  if (typeof factory !== 'function')
    throw new InvalidClientError(`The file does not export the part '${part}' as a function.`);
  const tools = await connectServers(context);
  const made = factory({ ...tools, name, call, pause: context.tracer.pause });
  const role: Record<string, Role[string]> = {};
  for (const operation of operations) {
    const act = made?.[operation];
    if (typeof act !== 'function') throw new InvalidClientError(`The part '${part}' has no method ${operation}().`);
    role[operation] = async (_key, request) => ({
      type: 'ok',
      value: toBoundedJson(
        await act.call(made, request),
        `The reply of ${operation}() is longer than ${maxBodyBytes} bytes.`,
      ),
    });
  }
  return role;
}

/**
 * The servers of a kind by their ids (`consuls`), and one alone by itself (`consul`); those of SQL as `databases`; a Redis by its
 * own id, as `broker` or `redis`. Of several ZooKeepers whoever needs a session begins it, so that one that is out of reach keeps
 * nobody from the others.
 * @throws the error of the connection that fails first
 */
async function connectServers({ links, tracer }: RoleContext): Promise<Handed> {
  const groups = Map.groupBy(Object.entries(links), ([, { kind }]) => (isDatabase(kind) ? 'database' : kind));
  const handed = [...groups].map(async ([name, group]): Promise<Handed> => {
    if (name === 'zookeeper' && group.length > 1) return { session: beginSession(Object.fromEntries(group), tracer) };
    const opened = group.map(async ([id, link]) => {
      const connect = link.kind === 'postgres' ? connectPostgresDatabase : await loadConnector(link.kind);
      return [id, await connect(link, tracer, id)] as const;
    });
    const all = Object.fromEntries(await Promise.all(opened));
    return name === 'redis' ? all : { [`${name}s`]: all, ...alone(name, all) };
  });
  return Object.assign({ databases: {} }, ...(await Promise.all(handed)));
}

/** The only one, under this name. */
function alone(name: string, all: Readonly<Record<string, unknown>>): Handed {
  const [one, another] = Object.values(all);
  return one && !another ? { [name]: one } : {};
}

function beginSession(servers: RoleContext['links'], tracer: Tracer): (server: string) => Promise<ZooKeeper> {
  return async (server) => {
    const link = servers[server];
    if (!link) throw new Error(`There is no ${server} that it reaches.`);
    const { connectZooKeeper } = await import('../../servers/zookeeper/connector.ts');
    return tracer.unlessEnded(() => connectZooKeeper(link, tracer, server));
  };
}
