import assert from 'node:assert/strict';
import { attach } from '../../../src/inspector/attach.ts';
import { acquireZooKeeperLock } from '../../../src/patterns/zookeeper-lock.ts';
import { openZooKeeper } from '../../../src/servers/zookeeper/connector/open-session.ts';
import { itInFullSuite } from '../../support/full-suite.ts';
import { untilLock, untilParties, versionsOf, warningsAbout } from '../../support/inspector/lock-assertions.ts';
import { type LockProgram, startLockProgram } from '../../support/inspector/lock-programs.ts';
import { type TestSandbox, testSandbox } from '../../support/inspector/sandbox.ts';

describe('Lock libraries in the sandbox', function () {
  this.timeout(600_000);
  let sandbox: TestSandbox;
  const programs: LockProgram[] = [];
  before(async () => {
    sandbox = await testSandbox(['redis', 'zookeeper']);
  });
  afterEach(() => Promise.all(programs.splice(0).map((program) => program.stop())));
  after(() => sandbox?.close());

  async function start(library: string, variables: Record<string, string | undefined> = {}): Promise<LockProgram> {
    const program = await startLockProgram(library, { ...sandbox.environment(process.env), ...variables });
    programs.push(program);
    return program;
  }

  async function handOver(library: string, key: string, name = key): Promise<void> {
    const [a, b] = [await start(library), await start(library)];
    await a.acquire(key);
    const waiting = b.acquire(key);
    await untilParties(sandbox, name, [a], [b]);
    await sandbox.refresh();
    assert.equal(await a.release(key), true);
    await waiting;
    await untilParties(sandbox, name, [b]);
    if (library === 'redisson') {
      await b.acquire(key);
      const { kind, holders } = await untilLock(sandbox, name, (lock) => lock.holders[0]?.count === 2);
      assert.equal(kind, 'redisson');
      assert.match(holders[0]?.task ?? '', /^thread:\d+$/);
      await b.release(key);
      await untilLock(sandbox, name, (lock) => lock.holders[0]?.count === 1);
    }
    await b.release(key);
    await untilParties(sandbox, name, []);
    assert.deepEqual(await warningsAbout(sandbox, key), []);
    assert.deepEqual(new Set(versionsOf(sandbox, key).map((lock) => lock.name)), new Set([name]));
    const releases = sandbox.inspector
      .history()
      .events.filter((event) => event.type === 'state' && event.key.endsWith(name) && event.cause === 'released');
    assert.equal(releases.length, 2);
  }

  const title = (library: string): string => `shows the holder and waiter of ${library}`;
  it(title('ioredis'), () => handOver('ioredis', 'order:1', 'mutex:order:1'));
  it(title('redis-py'), () => handOver('redis-py', 'order:2'));
  it(title('Redisson'), () => handOver('redisson', 'order:3'));
  it(title('kazoo'), () => handOver('kazoo', '/orders/1'));
  itInFullSuite(title('Curator'), () => handOver('curator', '/orders/2'));
  itInFullSuite(title('redsync'), () => handOver('redsync', 'order:4'));
  itInFullSuite(title('redislock'), () => handOver('redislock', 'order:5'));
  itInFullSuite(title('redlock'), () => handOver('redlock', 'order:6'));
  itInFullSuite(title('redis-semaphore'), () => handOver('redis-semaphore', 'order:7', 'mutex:order:7'));

  itInFullSuite("counts the renewals of Redisson's watchdog and ignores its fencing counter", async () => {
    const store = await testSandbox(['postgres']);
    try {
      const program = await start('redisson-fenced', { POSTGRES_JDBC_URL: store.connections[0]?.jdbcUrl });
      await program.acquire('order:8');
      await untilLock(sandbox, 'order:8', ({ renewals }) => renewals >= 4);
      await untilParties(sandbox, 'order:8', [program]);
      await program.release('order:8');
      assert.deepEqual(await warningsAbout(sandbox, 'order:8'), []);
      assert.deepEqual(versionsOf(sandbox, '{order:8}'), []);
    } finally {
      await store.close();
    }
  });

  it('shows readers and a waiting writer, also in attach mode', async () => {
    const [a, b, writer] = [await start('kazoo-read'), await start('kazoo-read'), await start('kazoo')];
    await a.acquire('/catalog');
    await b.acquire('/catalog');
    void writer.acquire('/catalog');
    await untilParties(sandbox, '/catalog', [a, b], [writer]);
    const patterns = { lockKeys: [], ignoreKeys: [] };
    const attached = await attach({
      urls: [`zookeeper://${sandbox.url('zookeeper')}`],
      patterns,
      signal: new AbortController().signal,
    });
    try {
      const locks = [
        await untilLock(attached, '/catalog', ({ waiters }) => waiters.length),
        await untilLock(sandbox, '/catalog'),
      ];
      const [sampled, observed] = locks.map(({ holders, waiters }) =>
        [holders, waiters].map((parties) => parties.map(({ session }) => session)),
      );
      assert.deepEqual(sampled, observed);
      assert.deepEqual(await warningsAbout(attached, ''), []);
    } finally {
      await attached.close();
    }
  });

  it('warns when the session of a paused holder expires, but not that of a killed one', async () => {
    const timeout = { ZOOKEEPER_SESSION_TIMEOUT: '4000' };
    const [paused, killed] = [await start('kazoo', timeout), await start('kazoo', timeout)];
    await Promise.all([paused.acquire('/paused'), killed.acquire('/killed')]);
    await Promise.all([untilLock(sandbox, '/paused'), untilLock(sandbox, '/killed')]);
    paused.signal('SIGSTOP');
    await killed.stop();
    await Promise.all([untilParties(sandbox, '/paused', []), untilParties(sandbox, '/killed', [])]);
    assert.deepEqual(await warningsAbout(sandbox, '/paused'), ['expired-while-held']);
    assert.deepEqual(await warningsAbout(sandbox, '/killed'), []);
  });

  it('tracks single-node and queue locks, and warns when another session deletes a lock', async () => {
    const open = () => openZooKeeper(sandbox.url('zookeeper'), 30_000);
    const [a, b] = [await open(), await open()];
    try {
      await Promise.all(
        [a, a, b, b].map(async (client) => {
          for (let round = 0; round < 10; round++)
            await (await acquireZooKeeperLock(client, '/single-queue')).release();
        }),
      );
      await untilParties(sandbox, '/single-queue', []);
      assert.ok(versionsOf(sandbox, '/single-queue').some(({ waiters }) => waiters.length > 0));
      await a.create('/single', '', 'ephemeral');
      await assert.rejects(b.create('/single', '', 'ephemeral'));
      await b.exists('/single', () => {});
      await untilParties(sandbox, '/single', [process], [process]);
      await a.delete('/single');
      await b.create('/single', '', 'ephemeral');
      assert.deepEqual(await warningsAbout(sandbox, '/single'), []);
      await a.delete('/single');
      assert.deepEqual(await warningsAbout(sandbox, '/single'), ['released-by-non-owner']);
      await a.create('/closing-lock', '', 'ephemeral');
      await untilLock(sandbox, '/closing-lock');
    } finally {
      await Promise.all([a.close(), b.close()]);
    }
    await untilParties(sandbox, '/closing-lock', []);
    assert.deepEqual(await warningsAbout(sandbox, '/closing-lock'), []);
  });

  it('warns about a forced expiry', async () => {
    for (const [library, key] of [
      ['kazoo', '/forced'],
      ['redis-py', 'lock:forced'],
    ] as const) {
      await (await start(library)).acquire(key);
      await sandbox.inject({ kind: 'expire', lock: (await untilLock(sandbox, key)).id });
      await untilParties(sandbox, key, []);
      assert.deepEqual(await warningsAbout(sandbox, key), ['expired-while-held']);
    }
  });
});
