/**
 * A process that starts servers, reports its resources to its parent and waits for the test to kill it. The arguments
 * are the runtime and the server types.
 */

import { spawn } from 'node:child_process';
import { recordProcess } from '../../../src/common/platform/processes/owned-resources.ts';
import type { ServerKind } from '../../../src/common/servers/server-kinds.ts';
import { ContainerRuntime } from '../../../src/servers/runtimes/containers/container-runtime.ts';
import { ProcessRuntime } from '../../../src/servers/runtimes/processes/process-runtime.ts';
import { settingsFor, startOptions, uniqueId } from './runtimes.ts';

/** The resources reported to the parent process. */
export interface Having {
  readonly window: string;
  readonly ids: readonly string[];
  readonly ports: readonly number[];
  /** PIDs of a client in an infinite loop and a frozen client. */
  readonly clients: readonly number[];
}

const [runtimeKind, ...kinds] = process.argv.slice(2) as ['processes' | 'containers', ...ServerKind[]];
const window = uniqueId('window');
const runtime =
  runtimeKind === 'containers' ? new ContainerRuntime(settingsFor('containers'), { window }) : new ProcessRuntime();
const wanted = kinds.map((kind) => ({ id: uniqueId(kind), kind }));
// Multiple servers of the same type form a group.
const isGroup = kinds.length > 1 && new Set(kinds).size === 1;
const options = startOptions({ group: isGroup ? wanted.map(({ id }) => id) : undefined });
const nodes = await Promise.all(wanted.map(({ id, kind }) => runtime.start(id, kind, options)));
// Freeze Postgres, so that its child processes cannot detect that their parent has exited.
await nodes.find(({ kind }) => kind === 'postgres')?.pause();

const clients = ['for (;;) {}', 'setInterval(() => {}, 1000)'].map((code) => {
  const { pid = 0 } = spawn(process.execPath, ['-e', code], { stdio: 'ignore' });
  recordProcess(pid);
  return pid;
});
process.kill(clients[1] ?? 0, 'SIGSTOP');

const resources: Having = {
  window,
  clients,
  ids: nodes.map(({ id }) => id),
  ports: nodes.map(({ endpoint }) => endpoint.port),
};
process.send?.(resources);
