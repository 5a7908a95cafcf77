/** The runtimes on which the server contract tests run. */
import { randomBytes } from 'node:crypto';
import type { Settings } from '../../../src/common/protocol/settings.ts';
import { parseSettings } from '../../../src/common/protocol/settings.ts';
import type { ServerKind } from '../../../src/common/servers/server-kinds.ts';
import type { Endpoint } from '../../../src/servers/core/admin.ts';
import { ContainerRuntime } from '../../../src/servers/runtimes/containers/container-runtime.ts';
import { ExternalRuntime } from '../../../src/servers/runtimes/external/external-runtime.ts';
import { ProcessRuntime } from '../../../src/servers/runtimes/processes/process-runtime.ts';
import type { Runtime, ServerNode, StartOptions } from '../../../src/servers/runtimes/runtime.ts';
import { standInImages } from '../../support/servers/images.ts';
import { containersOf, endContainer, networksOf, pidListeningOn } from './system-probes.ts';

/** A runtime with additional operations for tests. */
export interface TestRuntime {
  readonly runtime: Runtime;
  /** Kills the server without going through the runtime, to simulate a crash. */
  murder(node: ServerNode): Promise<void>;
  /** Lists the runtime's remaining ports, containers and networks. The list is empty after `close`. */
  left(): Promise<string[]>;
  close(): Promise<void>;
}

export function startOptions(more: Partial<StartOptions> = {}): StartOptions {
  return { signal: new AbortController().signal, progress: () => {}, log: () => {}, ...more };
}

/** Returns a unique ID, so that leftover resources can be attributed to one test. */
export function uniqueId(kind: string): string {
  return `${kind}-${randomBytes(4).toString('hex')}`;
}

export function settingsFor(runtime: Settings['runtime'], more: Partial<Settings> = {}): Settings {
  return parseSettings({ runtime, images: standInImages, ...more });
}

/** Creates a runtime that runs servers as processes. */
export function processesRuntime(): TestRuntime {
  const runtime = new ProcessRuntime();
  const ports = new Set<number>();
  return {
    runtime: trackingPorts(runtime, ports),
    murder: async ({ endpoint }) => {
      const pid = pidListeningOn(endpoint.port);
      if (pid === undefined) throw new Error(`no process is listening on port ${endpoint.port}`);
      process.kill(pid, 'SIGKILL');
    },
    left: () => Promise.resolve([...ports].filter((port) => pidListeningOn(port) !== undefined).map(String)),
    close: () => runtime.close(),
  };
}

function trackingPorts(runtime: Runtime, ports: Set<number>): Runtime {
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

/** Creates a runtime that runs servers in containers. */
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

/** Creates an external runtime, with a local process standing in for the user's server. */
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

/** Formats a server's address as a user would enter it in the settings. */
export function addressFor(kind: ServerKind, { host, port, user = '', password = '', database }: Endpoint): string {
  const access = password === '' ? '' : `${user}:${encodeURIComponent(password)}@`;
  if (kind === 'zookeeper') return `${host}:${port}`;
  return kind === 'redis' ? `redis://${access}${host}:${port}` : `postgres://${access}${host}:${port}/${database}`;
}
