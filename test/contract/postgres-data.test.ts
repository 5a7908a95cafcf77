/** Tests that the Postgres data directory is initialized once and restored to its initial state for each reuse. */
import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { mkdtemp, readdir, readFile, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { adminOf } from '../../src/servers/registry.ts';
import { releaseAll } from '../../src/servers/runtimes/cleanup/sweep.ts';
import { ProcessRuntime } from '../../src/servers/runtimes/processes/process-runtime.ts';
import type { ServerNode } from '../../src/servers/runtimes/runtime.ts';
import { itInFullSuite } from '../support/full-suite.ts';
import { startOptions, uniqueId } from './support/runtimes.ts';
import { postgres, serverOperations } from './support/server-operations.ts';
import { foldersOf } from './support/system-probes.ts';

const run = promisify(execFile);

describe('the Postgres data directory', () => {
  let cache: string;
  let cacheBefore: string | undefined;
  const runtime = new ProcessRuntime();
  const start = (): Promise<ServerNode> => runtime.start(uniqueId('postgres'), 'postgres', startOptions());

  before(async () => {
    await releaseAll();
    cacheBefore = process.env.DISTRIBUTED_LAB_CACHE;
    cache = await mkdtemp(join(tmpdir(), 'distributed-lab-data-'));
    process.env.DISTRIBUTED_LAB_CACHE = cache;
  });
  after(async () => {
    await runtime.close();
    await releaseAll();
    if (cacheBefore === undefined) delete process.env.DISTRIBUTED_LAB_CACHE;
    else process.env.DISTRIBUTED_LAB_CACHE = cacheBefore;
    await rm(cache, { recursive: true, force: true });
  });

  async function folder(): Promise<string> {
    const names = await readdir(join(cache, 'postgres'));
    assert.equal(names.length, 1);
    return join(cache, 'postgres', names[0] ?? '');
  }
  const spares = async (): Promise<string[]> => readdir(join(await folder(), 'spare')).catch(() => []);

  /** Returns the IDs of all shared memory segments on this machine. */
  async function segments(): Promise<string[]> {
    const { stdout } = await run('ipcs', ['-m']);
    return stdout.split('\n').map((line) => line.split(/\s+/)[1] ?? '');
  }

  /** Lists every file with its owner, mode and checksum. */
  async function listing(path: string): Promise<string> {
    const { stdout } = await run(
      'sh',
      ['-c', 'find . -printf "%p %u %g %m\\n" | sort; find . -type f | sort | xargs sha256sum'],
      {
        cwd: path,
        maxBuffer: 1e7,
      },
    );
    return stdout;
  }

  itInFullSuite('is initialized only once when two servers start concurrently', async () => {
    const nodes = await Promise.all([start(), start()]);
    const [one, other] = nodes.map(({ endpoint }) => endpoint);
    assert.equal(one?.password, other?.password);
    assert.notEqual(one?.port, other?.port);
    await folder();
    await Promise.all(nodes.map((node) => node.stop()));
  });

  it('is restored to its initial state after a server stops', async () => {
    const node = await start();
    const empty = await adminOf('postgres').fingerprint(node.endpoint);
    await serverOperations.postgres.put(node.endpoint, 'A secret of the learner');
    await node.stop();
    const names = await spares();
    assert.ok(names.length >= 1 && names.length <= 3);
    const prepared = await listing(join(await folder(), 'data'));
    for (const name of names) assert.equal(await listing(join(await folder(), 'spare', name)), prepared);

    const again = await start();
    assert.equal((await spares()).length, names.length - 1);
    assert.equal(await adminOf('postgres').fingerprint(again.endpoint), empty);
    await again.kill();
    await again.restart({ empty: true });
    assert.equal(await adminOf('postgres').fingerprint(again.endpoint), empty);
    await again.stop();
  });

  it('has at most three spare copies, however many servers stop at once', async () => {
    const nodes = await Promise.all(Array.from({ length: 5 }, start));
    await Promise.all(nodes.map((node) => node.stop()));
    assert.equal((await spares()).length, 3);
  });

  it('fails to reset after a password change, even if an earlier connection is still open', async () => {
    const node = await start();
    const service = adminOf('postgres');
    await service.fill?.(node.endpoint, "ALTER ROLE lab PASSWORD 'another'");
    await assert.rejects(service.reset(node.endpoint), { code: '28P01' });
    await node.stop();
  });

  it('is copied from the template when no spare copy is available', async () => {
    for (const name of await spares()) await rm(join(await folder(), 'spare', name), { recursive: true });
    const node = await start();
    await node.kill();
    assert.deepEqual(await spares(), []);
    await rm(join(await folder(), 'spare'), { recursive: true, force: true });
    await writeFile(join(await folder(), 'spare'), 'not a folder');
    await node.stop();
    await (await start()).stop();
  });

  it('changes its fingerprint when a sequence advances, as the sequence of a lab’s journal does', async () => {
    const node = await start();
    const digestAfter = async (statement: string): Promise<string> => {
      await postgres(node.endpoint, (client) => client.query(statement));
      return adminOf('postgres').fingerprint(node.endpoint);
    };
    const made = await digestAfter('CREATE SEQUENCE numbers');
    assert.notEqual(await digestAfter(`SELECT nextval('numbers')`), made);
    assert.equal(await digestAfter('ALTER SEQUENCE numbers RESTART'), made);
    await node.stop();
  });

  it('leaves no shared memory behind, whether the server is stopped or killed', async () => {
    const seen: string[] = [];
    const node = await start();
    /** Checks that the server's shared memory segment exists and records its ID. */
    const segment = async (): Promise<void> => {
      const [name = ''] = foldersOf(node.id);
      const lock = await readFile(join(tmpdir(), name, 'data', 'postmaster.pid'), 'utf8');
      const id = lock.split('\n')[6]?.trim().split(/\s+/)[1] ?? '';
      assert.ok((await segments()).includes(id));
      seen.push(id);
    };
    await segment();
    await node.kill();
    await node.restart({ empty: true });
    await segment();
    await node.kill();
    await node.restart();
    await segment();
    await node.stop();
    const left = await segments();
    assert.deepEqual(
      seen.filter((id) => left.includes(id)),
      [],
    );
  });
});
