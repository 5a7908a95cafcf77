import assert from 'node:assert/strict';
import { type ChildProcess, execFile, fork } from 'node:child_process';
import { randomBytes } from 'node:crypto';
import { once } from 'node:events';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { clientEntry } from '../../src/platform/package-paths.ts';
import { isFullSuite } from '../support/full-suite.ts';
import { standInImages } from '../support/images.ts';
import { type Running, stillRunning, treeOf, untilNone } from '../support/processes.ts';

const run = promisify(execFile);
const host = join(import.meta.dirname, '../support/hazards/host.ts');

interface Stand {
  readonly host: ChildProcess;
  /** Process id of the lab process. */
  readonly lab: number;
  readonly window: string;
}

/** Starts a host and its lab process; resolves when ten clients run, three in an endless loop and three frozen. */
async function tenClients(runtime: 'processes' | 'containers'): Promise<Stand> {
  const window = `test-${randomBytes(4).toString('hex')}`;
  const settings = { runtime, images: standInImages };
  const child = fork(host, [JSON.stringify(settings), window], { stdio: ['ignore', 'inherit', 'inherit', 'ipc'] });
  return new Promise((resolve, reject) => {
    let lab = 0;
    child.once('exit', (code, signal) => reject(new Error(`the host ended: ${code ?? signal}`)));
    child.on('message', (message: { pid?: number; ready?: true; failed?: string }) => {
      if (message.pid !== undefined) lab = message.pid;
      if (message.failed !== undefined) reject(new Error(message.failed));
      if (message.ready) resolve({ host: child, lab, window });
    });
  });
}

async function containersOf(window: string): Promise<string[]> {
  const { stdout } = await run('docker', ['ps', '-aq', '--filter', `label=distributed-lab.window=${window}`]);
  return stdout.split('\n').filter(Boolean);
}

async function networksOf(window: string): Promise<string[]> {
  const { stdout } = await run('docker', ['network', 'ls', '-q', '--filter', `label=distributed-lab.window=${window}`]);
  return stdout.split('\n').filter(Boolean);
}

async function kill(child: ChildProcess): Promise<void> {
  const gone = once(child, 'exit');
  child.kill('SIGKILL');
  await gone;
}

function clientsIn(tree: readonly Running[]): Running[] {
  return tree.filter(({ command }) => command.includes(clientEntry));
}

/** On a busy machine, ms; it takes one second elsewhere, and some for containers. */
const limit = 20_000;

describe('nothing is left behind', function () {
  this.timeout(120_000);

  it('when the host is killed: no process', async () => {
    const stand = await tenClients('processes');
    const tree = treeOf(stand.lab);
    assert.equal(clientsIn(tree).length, 10);
    assert.ok(tree.length >= 14, `ten clients, three servers and the lab process, found ${tree.length}`);
    await kill(stand.host);
    await untilNone('processes are left', limit, () => stillRunning(tree));
  });

  it('when the host is killed: no process, no container and no network', async () => {
    const stand = await tenClients('containers');
    const tree = treeOf(stand.lab);
    assert.equal(clientsIn(tree).length, 10);
    assert.equal((await containersOf(stand.window)).length, 3);
    await kill(stand.host);
    await untilNone('clients are left', limit, () => stillRunning(clientsIn(tree)));
    await untilNone('containers are left', limit, () => containersOf(stand.window));
    await untilNone('networks are left', limit, () => networksOf(stand.window));
    await untilNone('processes are left', limit, () => stillRunning(tree));
  });

  // What a sweep removes of containers and what it spares, its contract shows with less.
  for (const runtime of isFullSuite ? (['processes', 'containers'] as const) : (['processes'] as const)) {
    it(`when the lab process is killed too: clients end by themselves, the next start sweeps the servers (${runtime})`, async () => {
      const dead = await tenClients(runtime);
      const living = await tenClients(runtime);
      try {
        const tree = treeOf(dead.lab);
        // As one: the host must not have the time to notice.
        process.kill(dead.lab, 'SIGKILL');
        await kill(dead.host);
        await untilNone('clients are left', limit, () => stillRunning(clientsIn(tree)));
        const foreign = runtime === 'containers' ? await startForeign() : undefined;
        // Its clients and servers; a Postgres has children that come and go.
        const alive = treeOf(living.lab).filter(({ parent, pid }) => pid === living.lab || parent === living.lab);

        const next = await tenClients(runtime);
        await untilNone('servers are left', limit, () => stillRunning(tree));
        if (foreign !== undefined) {
          assert.deepEqual(await containersOf(dead.window), []);
          const { stdout } = await run('docker', ['inspect', '-f', '{{.State.Running}}', foreign]);
          assert.equal(stdout.trim(), 'true', 'a foreign container is not touched');
          await run('docker', ['rm', '-f', foreign]);
          assert.equal((await containersOf(living.window)).length, 3, 'nor one of a living window');
        }
        assert.deepEqual(stillRunning(alive), alive, 'a living window loses no process');
        const last = treeOf(next.lab);
        await kill(next.host);
        await untilNone('processes are left', 15_000, () => stillRunning(last));
      } finally {
        const tree = treeOf(living.lab);
        await kill(living.host);
        await untilNone('processes are left', 15_000, () => stillRunning(tree));
        await untilNone('containers are left', 15_000, () =>
          runtime === 'containers' ? containersOf(living.window) : [],
        );
      }
    });
  }
});

/** A container that is not ours. */
async function startForeign(): Promise<string> {
  const { stdout } = await run('docker', ['run', '-d', '--network', 'none', standInImages.redis]);
  return stdout.trim();
}
