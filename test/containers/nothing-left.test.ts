import assert from 'node:assert/strict';
import { type ChildProcess, execFile, fork } from 'node:child_process';
import { randomBytes } from 'node:crypto';
import { once } from 'node:events';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { clientEntry } from '../../src/common/platform/package-paths.ts';
import { isFullSuite } from '../support/full-suite.ts';
import { type Running, stillRunning, treeOf, untilNone } from '../support/processes.ts';
import { standInImages } from '../support/servers/images.ts';

const run = promisify(execFile);
const host = join(import.meta.dirname, '../support/hazards/host.ts');

interface Fixture {
  readonly host: ChildProcess;
  /** PID of the lab process. */
  readonly lab: number;
  readonly window: string;
}

/**
 * Starts a host and its lab process. Resolves once ten clients have started, of which three are in an infinite loop and
 * three are frozen.
 */
async function tenClients(runtime: 'processes' | 'containers'): Promise<Fixture> {
  const window = `test-${randomBytes(4).toString('hex')}`;
  const settings = { runtime, images: standInImages };
  const child = fork(host, [JSON.stringify(settings), window], { stdio: ['ignore', 'inherit', 'inherit', 'ipc'] });
  return new Promise((resolve, reject) => {
    let lab = 0;
    child.once('exit', (code, signal) => reject(new Error(`the host exited: ${code ?? signal}`)));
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

/**
 * Cleanup timeout in milliseconds, sized for a busy machine. Cleanup normally takes one second, or a few seconds with
 * containers.
 */
const limit = 20_000;

describe('cleanup after a crash', function () {
  this.timeout(120_000);

  it('leaves no processes when the host is killed', async () => {
    const fixture = await tenClients('processes');
    const tree = treeOf(fixture.lab);
    assert.equal(clientsIn(tree).length, 10);
    assert.ok(
      tree.length >= 14,
      `expected ten clients, three servers and the lab process, but found ${tree.length} processes`,
    );
    await kill(fixture.host);
    await untilNone('leftover processes', limit, () => stillRunning(tree));
  });

  it('leaves no processes, containers or networks when the host is killed', async () => {
    const fixture = await tenClients('containers');
    const tree = treeOf(fixture.lab);
    assert.equal(clientsIn(tree).length, 10);
    assert.equal((await containersOf(fixture.window)).length, 3);
    await kill(fixture.host);
    await untilNone('leftover clients', limit, () => stillRunning(clientsIn(tree)));
    await untilNone('leftover containers', limit, () => containersOf(fixture.window));
    await untilNone('leftover networks', limit, () => networksOf(fixture.window));
    await untilNone('leftover processes', limit, () => stillRunning(tree));
  });

  // Only the full suite runs this test in containers. A faster test in sweep.test.ts checks that a sweep removes the
  // correct containers.
  for (const runtime of isFullSuite ? (['processes', 'containers'] as const) : (['processes'] as const)) {
    it(`stops the clients when the lab process is also killed, and sweeps the servers at the next start (${runtime})`, async () => {
      const dead = await tenClients(runtime);
      const living = await tenClients(runtime);
      try {
        const tree = treeOf(dead.lab);
        // Kill the lab process and the host together, so that the host has no time to clean up.
        process.kill(dead.lab, 'SIGKILL');
        await kill(dead.host);
        await untilNone('leftover clients', limit, () => stillRunning(clientsIn(tree)));
        const foreign = runtime === 'containers' ? await startForeign() : undefined;
        // Track only the lab process and its direct children (clients and servers). Postgres spawns short-lived
        // processes that may exit during the test.
        const alive = treeOf(living.lab).filter(({ parent, pid }) => pid === living.lab || parent === living.lab);

        const next = await tenClients(runtime);
        await untilNone('leftover servers', limit, () => stillRunning(tree));
        if (foreign !== undefined) {
          assert.deepEqual(await containersOf(dead.window), []);
          const { stdout } = await run('docker', ['inspect', '-f', '{{.State.Running}}', foreign]);
          assert.equal(stdout.trim(), 'true', 'an unrelated container should keep running');
          await run('docker', ['rm', '-f', foreign]);
          assert.equal((await containersOf(living.window)).length, 3, 'a live window should keep its containers');
        }
        assert.deepEqual(stillRunning(alive), alive, 'a live window should keep its processes');
        const last = treeOf(next.lab);
        await kill(next.host);
        await untilNone('leftover processes', 15_000, () => stillRunning(last));
      } finally {
        const tree = treeOf(living.lab);
        await kill(living.host);
        await untilNone('leftover processes', 15_000, () => stillRunning(tree));
        await untilNone('leftover containers', 15_000, () =>
          runtime === 'containers' ? containersOf(living.window) : [],
        );
      }
    });
  }
});

/** Starts a container that does not belong to Distributed Lab. */
async function startForeign(): Promise<string> {
  const { stdout } = await run('docker', ['run', '-d', '--network', 'none', standInImages.redis]);
  return stdout.trim();
}
