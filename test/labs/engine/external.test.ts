/**
 * Tests labs on servers that the user provides. The server settings must take effect, and the user's data must be
 * preserved.
 */
import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { Redis } from 'ioredis';
import pg from 'pg';
import { temporaryFolder } from '../../../src/common/platform/processes/owned-resources.ts';
import { retryUntilReady } from '../../../src/common/platform/timeouts.ts';
import type { Verdict } from '../../../src/common/protocol/history.ts';
import { applyChange, emptyView, type View } from '../../../src/common/protocol/panel-state.ts';
import { commonKinds } from '../../../src/common/servers/server-kinds.ts';
import type { LabSession } from '../../../src/course/session/lab-session.ts';
import { labs } from '../../../src/labs/index.ts';
import { releaseAll } from '../../../src/servers/runtimes/cleanup/sweep.ts';
import { addressFor } from '../../contract/support/runtimes.ts';
import { postgres, redis, serverOperations } from '../../contract/support/server-operations.ts';
import { testLabSession } from '../../support/labs/lab-session.ts';
import { externalServers } from '../../support/servers/external-servers.ts';

const never = new AbortController().signal;
const used = labs.filter(({ id }) => ['redis-lock', 'zk-lock', 'lease-pause', 'two-phase-commit'].includes(id));

describe('a lab on external servers', function () {
  this.timeout(180_000);
  const servers = externalServers();
  let session: LabSession;
  let view: View;
  let onRun: () => void;

  const settings = (urls: object = {}): object => ({
    runtime: 'external',
    external: { ...Object.fromEntries(commonKinds.map((kind) => [kind, addressFor(kind, servers[kind])])), ...urls },
  });
  const open = (lab: string): Promise<void> => session.open(lab, never, () => {});
  const run = async (scene: string): Promise<Verdict> =>
    (await session.run({ scene, client: 'reference' }, never)).verdict;
  const services = (): string[] =>
    view.services
      .filter(({ state }) => state !== 'stopped')
      .map(({ id, state, runtime }) => `${id} ${state} ${runtime}`);

  /** Runs a scene so that it writes data. The run may be inconclusive on a busy machine. */
  async function runToEnd(scene: string): Promise<void> {
    const { outcome, reason, sentence } = await run(scene);
    assert.ok(outcome === 'holds' || reason === 'starved', sentence.en);
  }

  beforeEach(async () => {
    view = emptyView;
    onRun = () => {};
    session = await testLabSession(used, settings(), (message) => {
      if (message.type !== 'batch') return;
      view = message.changes.reduce(applyChange, view);
      if (message.changes.some(({ type }) => type === 'run')) onRun();
    });
  });
  afterEach(() => session.close());
  after(() => releaseAll());

  it('returns working URLs and keeps passwords out of the view', async () => {
    await open('lease-pause');
    const cache = new Redis(session.url('redis'));
    assert.equal(await cache.ping().finally(() => cache.disconnect()), 'PONG');
    const database = new pg.Client(session.url('postgres'));
    await database.connect();
    await database.end();
    for (const { password = '' } of [servers.redis, servers.postgres])
      assert.ok(!JSON.stringify(view).includes(password));
    assert.throws(() => session.url('orders'), { code: 'not-ready' });
  });

  it('switches runtime when the same lab starts again, and keeps data that was added meanwhile', async () => {
    await open('lease-pause');
    session.configure({ runtime: 'processes' });
    for (const kind of ['redis', 'postgres'] as const) await serverOperations[kind].put(servers[kind], 'precious');
    await open('lease-pause');
    assert.deepEqual(services(), ['redis ready processes', 'postgres ready processes']);
    await session.reset();
    for (const kind of ['redis', 'postgres'] as const)
      assert.equal(await serverOperations[kind].get(servers[kind]), 'precious');

    const url = session.url('redis');
    session.configure({ ...settings(), runtime: 'processes', language: 'zh-cn' });
    await open('lease-pause');
    assert.equal(session.url('redis'), url, 'unrelated settings should not restart the server');
  });

  it('stops using a server as soon as the settings no longer name it', async () => {
    await open('redis-lock');
    onRun = () => session.configure(settings({ redis: '' }));
    assert.equal((await run('crash')).reason, 'settings-changed');
    await assert.rejects(run('crash'), { code: 'settings-changed' });
    await assert.rejects(session.reset(), { code: 'settings-changed' });
    await assert.rejects(open('redis-lock'), { code: 'no-address' });
    session.configure(settings());
    await open('redis-lock');
    assert.deepEqual(services(), ['redis ready external']);
  });

  it('clears a failed start when another lab starts', async () => {
    await open('lease-pause');
    await assert.rejects(open('two-phase-commit'), { code: 'no-address' });
    await open('lease-pause');
    assert.deepEqual(services(), ['redis ready external', 'postgres ready external']);
  });

  for (const [kind, lab] of [
    ['redis', 'redis-lock'],
    ['zookeeper', 'zk-lock'],
  ] as const) {
    it(`refuses scenes, searches and resets while ${kind} has foreign data`, async () => {
      await open(lab);
      await runToEnd('crash');
      await session.reset();
      await serverOperations[kind].put(servers[kind], 'precious');
      assert.equal((await run('crash')).reason, 'not-empty');
      await assert.rejects(
        session.search({ client: 'reference' }, { seconds: 60, seed: 1 }, never, () => {}),
        { code: 'not-empty' },
      );
      await assert.rejects(session.reset(), { code: 'not-empty' });
      await session.close();
      assert.equal(await serverOperations[kind].get(servers[kind]), 'precious');
    });
  }

  for (const [signal, exit] of [
    ['SIGINT', [130, null]],
    ['SIGHUP', [null, 'SIGHUP']],
  ] as const) {
    it(`removes its data when dlab receives ${signal} during a scene`, async () => {
      const file = join(await temporaryFolder('settings'), 'settings.json');
      await writeFile(file, JSON.stringify(settings()));
      const main = join(import.meta.dirname, '../../../src/cli/main.ts');
      const args = ['run', 'lease-pause', '--client', 'reference', '--settings', file];
      const dlab = spawn(process.execPath, [main, ...args], { stdio: 'ignore' });
      const exited = once(dlab, 'exit');
      await redis(servers.redis, async (user) => {
        await retryUntilReady(AbortSignal.timeout(120_000), 20, async () => {
          assert.equal(await user.exists('{order-42}:fence'), 1);
        }).finally(() => dlab.kill(signal));
        assert.deepEqual(await exited, exit);
        assert.deepEqual(await user.keys('*'), []);
      });
    });
  }

  it('runs scenes with a Postgres account that has only CREATEDB, and a Redis account without MONITOR', async () => {
    const login = { user: 'limited', password: 'limited', database: 'app' };
    await redis(servers.redis, (admin) =>
      admin.acl('SETUSER', 'limited', 'on', '>limited', '~*', '&*', '+@all', '-monitor'),
    );
    await postgres(servers.postgres, async (admin) => {
      await admin.query(`CREATE ROLE limited LOGIN CREATEDB PASSWORD 'limited'`);
      await admin.query('CREATE DATABASE app OWNER limited');
    });
    const url = (kind: 'redis' | 'postgres'): string => addressFor(kind, { ...servers[kind], ...login });
    session.configure(settings({ redis: url('redis'), postgres: url('postgres') }));
    await open('lease-pause');
    const empty = await session.fingerprint();
    await runToEnd('frozen-writer');
    await session.reset();
    assert.equal(await session.fingerprint(), empty);
  });

  it('keeps foreign tables, prepared transactions and connections, and removes its own data', async () => {
    await open('lease-pause');
    await postgres(servers.postgres, async (user) => {
      await user.query(`CREATE TABLE mine (id int)`);
      await user.query(`BEGIN; INSERT INTO mine VALUES (1); PREPARE TRANSACTION 'mine'`);
      await runToEnd('frozen-writer');
      await session.reset();
      await session.close();
      await user.query(`COMMIT PREPARED 'mine'`);
      assert.deepEqual((await user.query('TABLE mine')).rows, [{ id: 1 }]);
      assert.equal((await user.query('SELECT FROM pg_database WHERE NOT datistemplate')).rowCount, 1);
    });
    assert.deepEqual(await redis(servers.redis, (client) => client.keys('*')), []);
  });
});
