import assert from 'node:assert/strict';
import { mkdir, mkdtemp, readdir, rm, stat, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { parseSettings } from '../../../src/common/protocol/settings.ts';
import { startSandbox } from '../../../src/inspector/sandbox/sandbox.ts';
import { accessFile } from '../../../src/inspector/sandbox/saved-access.ts';
import { labs } from '../../../src/labs/index.ts';
import { releaseAll, sweep } from '../../../src/servers/runtimes/cleanup/sweep.ts';
import { type TestSandbox, type TestSandboxOptions, testSandbox } from '../../support/inspector/sandbox.ts';
import { query } from '../../support/inspector/sandbox-contract.ts';
import { testLabSession } from '../../support/labs/lab-session.ts';
import { treeOf } from '../../support/processes.ts';

describe('starting a sandbox', function () {
  this.timeout(120_000);
  const started: TestSandbox[] = [];
  let workspace: string;
  let file: string;

  async function start(options: TestSandboxOptions = {}): Promise<TestSandbox> {
    const sandbox = await testSandbox(['redis'], { workspace, ...options });
    started.push(sandbox);
    return sandbox;
  }

  beforeEach(async () => {
    workspace = await mkdtemp(join(tmpdir(), 'dlab-sandbox-'));
    file = await accessFile(workspace, 'redis');
  });
  afterEach(async () => {
    for (const sandbox of started.splice(0)) await sandbox.close();
    for (const path of [workspace, file]) await rm(path, { recursive: true, force: true });
  });
  after(() => releaseAll());

  it('reuses the URL but not the data, even after a second sandbox used another port', async () => {
    const first = await start();
    await query(first, 'redis', 'SET a 1');
    const second = await start();
    assert.match(`${second.notices[0]?.en}`, new RegExp(`Port ${first.variables['REDIS_PORT']} is in use`));
    assert.equal(await query(second, 'redis', 'EXISTS a'), '0');
    await first.close();
    const third = await start();
    assert.deepEqual([third.url('redis'), third.notices], [first.url('redis'), []]);
    assert.equal(await query(third, 'redis', 'EXISTS a'), '0');
    assert.equal((await stat(file)).mode & 0o777, 0o600);
    assert.deepEqual(await readdir(workspace), []);
  });

  it('replaces a damaged file', async () => {
    await (await start()).close();
    for (const content of ['{"port":', '{"port":20000,"password":"two words in a password"}']) {
      await writeFile(file, content);
      const sandbox = await start();
      assert.match(`${sandbox.notices[0]?.en}`, /damaged/);
      await sandbox.close();
    }
    assert.deepEqual((await start()).notices, []);
  });

  it('starts when the file cannot be written', async () => {
    await mkdir(file, { recursive: true });
    assert.match(`${(await start()).notices[0]?.en}`, /Cannot write/);
  });

  for (const step of ['Choosing', 'Starting', 'Connecting']) {
    it(`leaves nothing running when canceled at '${step}'`, async () => {
      const cancel = new AbortController();
      const starting = startSandbox({
        kinds: ['redis'],
        settings: parseSettings({ runtime: 'processes' }),
        workspace,
        owner: { window: `test-${process.pid}` },
        signal: cancel.signal,
        progress: ({ text }) => text.en.startsWith(step) && cancel.abort(new Error('cancelled')),
        log: () => {},
      });
      await assert.rejects(starting, /cancelled/);
      assert.deepEqual(
        treeOf(process.pid).filter(({ command }) => command.includes('redis-server')),
        [],
      );
    });
  }

  it('keeps its data while a lab runs, resets and stops', async () => {
    const sandbox = await start();
    await query(sandbox, 'redis', 'SET mine 42');
    const { signal } = new AbortController();
    const session = await testLabSession(
      labs.filter(({ id }) => id === 'redis-lock'),
      { runtime: 'processes' },
    );
    try {
      await session.open('redis-lock', signal, () => {});
      await session.run({ scene: 'wrong-release', client: 'reference' }, signal);
      await session.reset();
    } finally {
      await session.close();
    }
    await sweep();
    assert.equal(await query(sandbox, 'redis', 'KEYS *'), 'mine');
  });
});
