/** What a client's code is handed: a connection to each of the lab's servers, through the lab's links. */
import { loadConnector } from '../load-connector.ts';
import { InvalidClientError, type RoleContext } from './role.ts';

/** Servers of one kind: the first is handed over as `one`, all of them as `all`. */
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
 * Connects to all servers of the lab, side by side.
 * @throws the error of the connection that fails first
 */
export async function connectTools({
  links,
  tracer,
}: Pick<RoleContext, 'links' | 'tracer'>): Promise<Readonly<Record<string, unknown>>> {
  const made = await Promise.all(
    Object.entries(links).map(async ([service, link]) => {
      const handing = toolNamesByKind[link.kind];
      const connect = await loadConnector(link.kind);
      if (!handing) throw new Error(`A client cannot connect to ${service}, a ${link.kind}.`);
      return { handing, connection: await connect(link, tracer, service) };
    }),
  );
  const tools: Record<string, unknown> = {};
  for (const { handing, connection } of made) {
    tools[handing.one] ??= connection;
    if (handing.all) tools[handing.all] = [...((tools[handing.all] as unknown[] | undefined) ?? []), connection];
  }
  return tools;
}

/** The same tools; who takes one that other labs hand out and this one does not is told so, and not left to fail with it. */
export function guardMissingTools<T extends Readonly<Record<string, unknown>>>(tools: T): T {
  const known = Object.values(toolNamesByKind).flatMap(({ one, all = [] }) => [one, all].flat());
  return new Proxy(tools, {
    get(handed, name) {
      if (typeof name === 'string' && known.includes(name) && !(name in handed)) {
        throw new InvalidClientError(`This lab hands out no '${name}'. There are: ${Object.keys(handed).join(', ')}.`);
      }
      return Reflect.get(handed, name);
    },
  });
}
