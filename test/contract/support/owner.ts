/** A process that starts servers and is then killed by a test. Run with the runtime and kinds; tells its parent what it has. */

import { spawn } from 'node:child_process';
import { recordProcess } from '../../../src/platform/processes/owned-resources.ts';
import type { ServerKind } from '../../../src/protocol/server-kinds.ts';
import { ContainerRuntime } from '../../../src/runtimes/containers/container-runtime.ts';
import { ProcessRuntime } from '../../../src/runtimes/processes/process-runtime.ts';
import { settingsFor, startOptions, uniqueId } from './runtimes.ts';

/** What the parent is told. */
export interface Having {
  readonly window: string;
  readonly ids: readonly string[];
  readonly ports: readonly number[];
  /** A client in an endless loop, and one that is frozen. */
  readonly clients: readonly number[];
}

const [place, ...kinds] = process.argv.slice(2) as ['processes' | 'containers', ...ServerKind[]];
const window = uniqueId('window');
const runtime =
  place === 'containers' ? new ContainerRuntime(settingsFor('containers'), { window }) : new ProcessRuntime();
const wanted = kinds.map((kind) => ({ id: uniqueId(kind), kind }));
// Several of one kind work together.
const isGroup = kinds.length > 1 && new Set(kinds).size === 1;
const options = startOptions({ group: isGroup ? wanted.map(({ id }) => id) : undefined });
const nodes = await Promise.all(wanted.map(({ id, kind }) => runtime.start(id, kind, options)));
// One of them frozen: its children do not notice that their parent is gone.
await nodes.find(({ kind }) => kind === 'postgres')?.pause();

const clients = ['for (;;) {}', 'setInterval(() => {}, 1000)'].map((code) => {
  const { pid = 0 } = spawn(process.execPath, ['-e', code], { stdio: 'ignore' });
  recordProcess(pid);
  return pid;
});
process.kill(clients[1] ?? 0, 'SIGSTOP');

const having: Having = {
  window,
  clients,
  ids: nodes.map(({ id }) => id),
  ports: nodes.map(({ endpoint }) => endpoint.port),
};
process.send?.(having);
