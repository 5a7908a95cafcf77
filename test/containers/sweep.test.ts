/** The sweep must remove the resources of a killed owner process and leave all other resources alone. */
import assert from 'node:assert/strict';
import { type ChildProcess, fork, spawn } from 'node:child_process';
import { once } from 'node:events';
import { existsSync } from 'node:fs';
import { appendFile, mkdir, mkdtemp, readdir, rm, symlink, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { cacheFolder } from '../../src/common/platform/files/cache-folder.ts';
import { recordProcess, temporaryFolder } from '../../src/common/platform/processes/owned-resources.ts';
import { boot, identify, isAlive, machine } from '../../src/common/platform/processes/process-identity.ts';
import type { ServerKind } from '../../src/common/servers/server-kinds.ts';
import { commonKinds } from '../../src/common/servers/server-kinds.ts';
import { countStaleRecords, releaseAll, sweep } from '../../src/servers/runtimes/cleanup/sweep.ts';
import { silentEngine } from '../contract/support/fake-engine.ts';
import type { Having } from '../contract/support/owner.ts';
import { containersRuntime, startOptions, uniqueId } from '../contract/support/runtimes.ts';
import { containersOf, docker, foldersOf, networksOf, pidListeningOn } from '../contract/support/system-probes.ts';
import { stillRunning, treeOf, untilNone } from '../support/processes.ts';
import { standInImages } from '../support/servers/images.ts';

let cache: string;
let before: string | undefined;
const children: ChildProcess[] = [];
const containers: string[] = [];

interface Owner {
  readonly owner: ChildProcess;
  readonly having: Having;
}

/** Starts an owner process and waits until its servers and clients have started. */
async function startOwner(...args: ['processes' | 'containers', ...ServerKind[]]): Promise<Owner> {
  const owner = fork(join(import.meta.dirname, '../contract/support/owner.ts'), args);
  children.push(owner);
  const [having] = (await once(owner, 'message', { signal: AbortSignal.timeout(40_000) })) as [Having];
  return { owner, having };
}

async function kill(child: ChildProcess): Promise<void> {
  const exited = once(child, 'exit');
  child.kill('SIGKILL');
  await exited;
}

/** Starts a process that is unrelated to Distributed Lab. */
function unrelatedProcess(): ChildProcess {
  const child = spawn(process.execPath, ['-e', 'setInterval(() => {}, 1000)'], { stdio: 'ignore' });
  children.push(child);
  return child;
}

/** Formats Distributed Lab labels as Docker CLI arguments. */
function labelled(labels: Record<string, string | number>): string[] {
  return Object.entries(labels).flatMap(([name, value]) => ['--label', `distributed-lab.${name}=${value}`]);
}

async function stranded(labels: Record<string, string>): Promise<string> {
  const id = await docker('run', '-d', ...labelled(labels), standInImages.redis);
  containers.push(id);
  return id;
}

const exists = (id: string): Promise<boolean> =>
  docker('inspect', '--format', '{{.State.Running}}', id).then(
    (running) => running === 'true',
    () => false,
  );

describe('leftovers', () => {
  beforeEach(async () => {
    // Use a separate cache folder so that the sweep does not find resources recorded by other tests.
    await releaseAll();
    before = process.env.DISTRIBUTED_LAB_CACHE;
    cache = await mkdtemp(join(tmpdir(), 'distributed-lab-sweep-'));
    // Share the Postgres data template, which is slow to create and irrelevant to the sweep.
    const prepared = join(cacheFolder(), 'postgres');
    await mkdir(prepared, { recursive: true });
    await symlink(prepared, join(cache, 'postgres'));
    process.env.DISTRIBUTED_LAB_CACHE = cache;
  });
  afterEach(async () => {
    for (const child of children.splice(0)) if (child.exitCode === null && child.signalCode === null) await kill(child);
    await sweep();
    await releaseAll();
    for (const id of containers.splice(0)) await docker('rm', '-f', '-v', id).catch(() => {});
    await rm(cache, { recursive: true, force: true });
    if (before === undefined) delete process.env.DISTRIBUTED_LAB_CACHE;
    else process.env.DISTRIBUTED_LAB_CACHE = before;
  });

  describe('the sweep', () => {
    it('removes the folders and processes of a killed owner, even frozen or looping processes, but not those of a live owner', async () => {
      const [dead, living] = await Promise.all([
        startOwner('processes', ...commonKinds),
        startOwner('processes', 'redis'),
      ]);
      const servers = dead.having.ports.map((port) => pidListeningOn(port) ?? assert.fail(`${port}`));
      const all = [...servers, ...dead.having.clients].flatMap(treeOf);
      await kill(dead.owner);
      assert.equal(await countStaleRecords(), 1);
      const swept = await sweep();
      assert.deepEqual(swept, { processes: swept.processes, folders: 3, containers: 0 });
      assert.ok(swept.processes >= 5);
      await untilNone('processes', 1000, () => stillRunning(all));
      assert.deepEqual(dead.having.ids.flatMap(foldersOf), []);
      assert.equal(living.having.ports.filter((port) => pidListeningOn(port) !== undefined).length, 1);
      assert.equal(living.having.ids.flatMap(foldersOf).length, 1);
      assert.equal(await countStaleRecords(), 0);
      assert.equal((await readdir(join(cache, 'run'))).length, 1);
    });

    it('removes the containers and network of a killed owner, but keeps unrelated containers and those of a live owner', async () => {
      const [dead, living] = await Promise.all([
        startOwner('containers', 'redis', 'redis'),
        startOwner('containers', 'redis', 'redis'),
      ]);
      const gone = { pid: String(dead.owner.pid), start: 't1', boot };
      const foreign = await Promise.all([
        stranded({}),
        stranded({ window: 'w' }),
        stranded({ ...gone, machine: 'another-machine' }),
        stranded({ machine, boot, pid: String(process.pid), start: identify(process.pid).start }),
      ]);
      const orphan = await stranded({ ...gone, machine });
      assert.equal((await containersOf(dead.having.window)).length, 2);
      assert.equal((await networksOf(dead.having.window)).length, 1);
      await kill(dead.owner);
      // Do not check how many resources this sweep removes. Every process that starts containers also runs a sweep, so
      // another process may remove the leftovers first.
      await sweep();
      assert.deepEqual(await containersOf(dead.having.window), []);
      assert.deepEqual(await networksOf(dead.having.window), []);
      assert.equal(await exists(orphan), false);
      assert.equal((await containersOf(living.having.window)).length, 2);
      assert.equal((await networksOf(living.having.window)).length, 1);
      assert.deepEqual(await Promise.all(foreign.map(exists)), [true, true, true, true]);
    });

    it('does not block startup when a resource cannot be removed, such as a network that is still in use', async () => {
      // Keep the owner process alive until a container is attached to the network. Otherwise, a concurrent sweep could
      // remove the network.
      const owner = unrelatedProcess();
      const labels = labelled({ machine, boot, ...identify(owner.pid ?? 0) });
      const network = await docker('network', 'create', ...labels, uniqueId('left'));
      await docker('network', 'connect', network, await stranded({}));
      await kill(owner);
      const logged: string[] = [];
      const testRuntime = containersRuntime();
      try {
        await testRuntime.runtime.start(uniqueId('redis'), 'redis', startOptions({ log: (line) => logged.push(line) }));
      } finally {
        await testRuntime.close();
        for (const id of containers) await docker('network', 'disconnect', '-f', network, id);
        // The network is no longer in use, so a concurrent sweep may remove it first.
        await docker('network', 'rm', network).catch((error: Error) => assert.match(error.message, /not found/));
      }
      assert.match(logged.join('\n'), /Could not remove leftovers from earlier sessions: .*active endpoints/);
    });

    it('does not kill a process that has reused a recorded PID', async () => {
      const { pid = 0 } = unrelatedProcess();
      await mkdir(join(cache, 'run'));
      const notes = [
        { note: 'owner', pid: 4_000_000, start: 't1', machine, boot },
        { note: 'process', pid, start: 't1' },
        { note: 'folder', path: join(cache, 'not-one-of-ours') },
      ];
      await mkdir(join(cache, 'not-one-of-ours'));
      await writeFile(
        join(cache, 'run', '4000000-t1.jsonl'),
        notes.map((note) => `${JSON.stringify(note)}\n`).join(''),
      );
      await appendFile(join(cache, 'run', '4000000-t1.jsonl'), '{"note":"proc');
      assert.equal((await sweep()).processes, 0);
      assert.equal(await isAlive(identify(pid)), true);
      assert.equal(existsSync(join(cache, 'not-one-of-ours')), true);
      assert.deepEqual(await readdir(join(cache, 'run')), []);
    });

    it('does not kill processes recorded on another machine or before the last boot', async () => {
      const { pid = 0 } = unrelatedProcess();
      await mkdir(join(cache, 'run'));
      const { start } = identify(pid);
      const record = (owner: object): string =>
        [
          { note: 'owner', pid: 4_000_000, start: 't1', ...owner },
          { note: 'process', pid, start },
        ]
          .map((note) => `${JSON.stringify(note)}\n`)
          .join('');
      await writeFile(join(cache, 'run', 'other.jsonl'), record({ machine: 'another-machine', boot }));
      await writeFile(join(cache, 'run', 'earlier.jsonl'), record({ machine, boot: 'earlier' }));
      assert.equal((await sweep()).processes, 0);
      assert.equal(await isAlive(identify(pid)), true);
      assert.deepEqual(await readdir(join(cache, 'run')), ['other.jsonl']);
    });
  });

  describe('a container engine record', () => {
    const record = async (address: string): Promise<void> => {
      await mkdir(join(cache, 'run'));
      const notes = [
        { note: 'owner', pid: 4_000_000, start: 't1', machine, boot },
        { note: 'engine', address },
      ];
      await writeFile(join(cache, 'run', 'dead.jsonl'), notes.map((note) => `${JSON.stringify(note)}\n`).join(''));
    };

    it('is dropped when the engine no longer exists', async () => {
      await record('unix:///nowhere/docker.sock');
      assert.equal((await sweep()).containers, 0);
      assert.deepEqual(await readdir(join(cache, 'run')), []);
    });

    it('is kept while the engine is unresponsive, without blocking the sweep', async () => {
      const engine = await silentEngine();
      await record(engine.address);
      const logged: string[] = [];
      await sweep((line) => logged.push(line));
      await engine.close();
      assert.equal(logged.length, 1);
      assert.deepEqual(await readdir(join(cache, 'run')), ['dead.jsonl']);
    });
  });

  describe('cleanup on exit', () => {
    it('removes every process and folder that is still recorded', async () => {
      const child = unrelatedProcess();
      recordProcess(child.pid ?? 0);
      child.kill('SIGSTOP');
      const folder = await temporaryFolder('release');
      const exited = once(child, 'exit');
      await releaseAll();
      await exited;
      assert.equal(existsSync(folder), false);
      assert.deepEqual(await readdir(join(cache, 'run')), []);
      await releaseAll();
    });
  });
});
