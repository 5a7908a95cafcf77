import assert from 'node:assert/strict';
import { type ChildProcess, spawn } from 'node:child_process';
import { once } from 'node:events';
import { appendFileSync, existsSync, mkdirSync, readdirSync, readFileSync, readlinkSync, symlinkSync } from 'node:fs';
import { readlink } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { signal } from '../../src/common/platform/processes/process-tree.ts';
import { type Running, stillRunning, treeOf, untilNone } from '../support/processes.ts';
import { scratchFolder } from '../support/scratch-folder.ts';

interface Owner {
  readonly child: ChildProcess;
  readonly tree: Running[];
  readonly watcher: Running;
  readonly folder: string;
  readonly record: string;
}

describe('the cleanup watcher', function () {
  this.timeout(120_000);
  const started: Running[] = [];
  afterEach(() => {
    for (const { pid } of stillRunning(started.splice(0)).reverse()) signal(pid, 'SIGKILL');
  });
  const scratch = scratchFolder();

  async function startOwner(name: string, variables: NodeJS.ProcessEnv = {}): Promise<Owner> {
    const cwd = scratch.path(name);
    mkdirSync(cwd);
    const child = spawn(
      process.execPath,
      [join(import.meta.dirname, '../support/servers/cleanup-watcher-fixture.ts')],
      {
        cwd,
        env: { ...process.env, DISTRIBUTED_LAB_CACHE: scratch.path('cache'), TMPDIR: cwd, ...variables },
        stdio: ['pipe', 'pipe', 'pipe', 'pipe'],
      },
    );
    assert.ok(child.pid);
    await once(child.stdout, 'data');
    const tree = treeOf(child.pid);
    started.push(...tree);
    const watcher = tree.find(({ command }) => command.includes('distributed-lab-cleanup'));
    const folder = readdirSync(cwd).find((entry) => entry.startsWith('distributed-lab-'));
    assert.ok(watcher && folder);
    const record = scratch.path(`cache/run/${child.pid}-t${tree[0]?.start}.jsonl`);
    assert.ok(existsSync(record));
    return { child, tree, watcher, folder: join(cwd, folder), record };
  }

  async function assertNothingLeft({ tree, folder, record }: Owner): Promise<void> {
    await untilNone('leftover processes', 60_000, () => stillRunning(tree));
    assert.deepEqual([folder, record].filter(existsSync), []);
  }

  it("spares another owner, a reused process ID, a user's folder and the target of a link", async () => {
    const [killed, living] = await Promise.all([startOwner('killed'), startOwner('living')]);
    const precious = await scratch.write('project/precious.txt', '');
    symlinkSync(dirname(precious), join(killed.folder, 'link'));
    const notes = [
      { note: 'process', pid: living.child.pid, start: 't1' },
      { note: 'folder', path: dirname(precious) },
    ];
    for (const note of notes) appendFileSync(killed.record, `${JSON.stringify(note)}\n`);
    killed.child.kill('SIGKILL');
    await assertNothingLeft(killed);
    assert.deepEqual(stillRunning(living.tree), living.tree);
    for (const path of [precious, living.folder, living.record]) assert.ok(existsSync(path), path);
    living.child.stdin?.end('release');
    await assertNothingLeft(living);
  });

  it("holds none of its owner's pipes, and does not keep the owner running", async () => {
    const owner = await startOwner('owner');
    const pipes = [0, 1, 2, 3].map((fd) => readlinkSync(`/proc/${owner.child.pid}/fd/${fd}`));
    for (const fd of [0, 1, 2, 3]) {
      const held = `/proc/${owner.watcher.pid}/fd/${fd}`;
      assert.ok(!pipes.includes(await readlink(held).catch(() => '')), held);
    }
    owner.child.stdin?.end();
    await assertNothingLeft(owner);
  });

  it('removes folders when TMPDIR is relative', async () => {
    const owner = await startOwner('张三 "$x', { TMPDIR: '.' });
    owner.child.kill('SIGKILL');
    await assertNothingLeft(owner);
  });

  it('runs Electron as Node, without the variables that make Bash exit early', async () => {
    const { watcher } = await startOwner('owner', { TMOUT: '1', SHELLOPTS: 'errexit' });
    const variables = readFileSync(`/proc/${watcher.pid}/environ`, 'utf8').split('\0');
    const relevant = variables.filter((entry) => /^(?:TMOUT|SHELLOPTS|ELECTRON_RUN_AS_NODE)=/.test(entry));
    assert.deepEqual(relevant, ['ELECTRON_RUN_AS_NODE=1']);
  });
});
