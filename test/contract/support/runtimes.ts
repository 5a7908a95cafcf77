/** The runtimes that every service has to keep its contract on. */
import { randomBytes } from 'node:crypto';
import type { ServerKind } from '../../../src/protocol/server-kinds.ts';
import type { Settings } from '../../../src/protocol/settings.ts';
import { parseSettings } from '../../../src/protocol/settings.ts';
import { ContainerRuntime } from '../../../src/runtimes/containers/container-runtime.ts';
import { ExternalRuntime } from '../../../src/runtimes/external/external-runtime.ts';
import { ProcessRuntime } from '../../../src/runtimes/processes/process-runtime.ts';
import type { Runtime, ServerNode, StartOptions } from '../../../src/runtimes/runtime.ts';
import type { Endpoint } from '../../../src/servers/core/admin.ts';
import { standInImages } from '../../support/images.ts';
import { containersOf, endContainer, networksOf, pidListeningOn } from './system-probes.ts';

/** One runtime with what a test needs to know of it. */
export interface TestRuntime {
  readonly runtime: Runtime;
  /** Ends the server behind the runtime's back. */
  murder(node: ServerNode): Promise<void>;
  /** What of this place is there: ports, containers, networks. Empty after `close`. */
  left(): Promise<string[]>;
  close(): Promise<void>;
}

export function startOptions(more: Partial<StartOptions> = {}): StartOptions {
  return { signal: new AbortController().signal, progress: () => {}, log: () => {}, ...more };
}

/** An id that no other test has, so that what is left can be told apart. */
export function uniqueId(kind: string): string {
  return `${kind}-${randomBytes(4).toString('hex')}`;
}

export function settingsFor(runtime: Settings['runtime'], more: Partial<Settings> = {}): Settings {
  return parseSettings({ runtime, images: standInImages, ...more });
}

/** Servers as processes. */
export function processesRuntime(): TestRuntime {
  const runtime = new ProcessRuntime();
  const ports = new Set<number>();
  return {
    runtime: remembering(runtime, ports),
    murder: async ({ endpoint }) => {
      const pid = pidListeningOn(endpoint.port);
      if (pid === undefined) throw new Error(`nobody listens on ${endpoint.port}`);
      process.kill(pid, 'SIGKILL');
    },
    left: () => Promise.resolve([...ports].filter((port) => pidListeningOn(port) !== undefined).map(String)),
    close: () => runtime.close(),
  };
}

function remembering(runtime: Runtime, ports: Set<number>): Runtime {
  return {
    kind: runtime.kind,
    start: async (id, kind, options) => {
      const node = await runtime.start(id, kind, options);
      ports.add(node.endpoint.port);
      return node;
    },
    close: () => runtime.close(),
  };
}

/** Servers in containers. */
export function containersRuntime(): TestRuntime {
  const window = uniqueId('window');
  const runtime = new ContainerRuntime(settingsFor('containers'), { window });
  return {
    runtime,
    murder: ({ endpoint }) => endContainer(window, endpoint.port),
    left: async () => [...(await containersOf(window)), ...(await networksOf(window))],
    close: () => runtime.close(),
  };
}

/** Servers at given addresses: those of the process runtime, as if they were somebody else's. */
export async function externalRuntime(kind: ServerKind): Promise<TestRuntime> {
  const theirs = processesRuntime();
  const server = await theirs.runtime.start(uniqueId(`theirs-${kind}`), kind, startOptions());
  const settings = settingsFor('external', {
    external: { redis: '', zookeeper: '', postgres: '', [kind]: addressFor(kind, server.endpoint) },
  });
  const runtime = new ExternalRuntime(settings, { window: uniqueId('window') });
  return {
    runtime,
    murder: () => theirs.murder(server),
    left: () => Promise.resolve([]),
    close: async () => {
      await runtime.close();
      await theirs.close();
    },
  };
}

/** A server's address as a person would write it in the settings. */
export function addressFor(kind: ServerKind, { host, port, user = '', password = '', database }: Endpoint): string {
  const access = password === '' ? '' : `${user}:${encodeURIComponent(password)}@`;
  if (kind === 'zookeeper') return `${host}:${port}`;
  return kind === 'redis' ? `redis://${access}${host}:${port}` : `postgres://${access}${host}:${port}/${database}`;
}
