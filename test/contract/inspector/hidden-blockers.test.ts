/** Tests what attach mode reports when a server hides, or only hints at, a lock or its holder. */
import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { rm } from 'node:fs/promises';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { incompleteLists } from '../../../src/common/inspector/blind-spots.ts';
import { waitTrees } from '../../../src/common/inspector/wait-graph.ts';
import { freePort } from '../../../src/common/platform/free-port.ts';
import type { Snapshot } from '../../../src/common/protocol/inspector/records.ts';
import { connectionUrl } from '../../../src/servers/core/connection-url.ts';
import { connectPostgres, disconnect } from '../../../src/servers/postgres/connection.ts';
import { connectRedis } from '../../../src/servers/redis/connection.ts';
import { itInFullSuite } from '../../support/full-suite.ts';
import { inspectOnce, limitation, startOwnServer, whileAttached } from '../../support/inspector/attached-server.ts';
import { eventually, withServer } from '../../support/inspector/lock-scenes.ts';
import { untilSnapshot } from '../../support/inspector/sandbox.ts';

describe('hidden and ambiguous blockers', function () {
  this.timeout(180_000);

  describe('on Postgres', () => {
    const { run, block, url, outline } = withServer('postgres');
    const awaited = ({ transactions }: Snapshot): unknown[] =>
      transactions.flatMap(({ waitingFor }) => waitingFor ?? []).map(({ lock: _, ...wait }) => wait);

    it('marks the table of a row without a tuple lock as a guess, unless it is the only one in common', async () => {
      await run('setup', 'CREATE TABLE jobs (item int REFERENCES stock)');
      await run('a', 'BEGIN; INSERT INTO jobs VALUES (1); INSERT INTO stock VALUES (3)');
      const upgrader = await run('b', 'BEGIN; INSERT INTO jobs VALUES (1)');
      await block(upgrader, 'SELECT * FROM stock WHERE id = 1 FOR UPDATE');
      const snapshot = await block(await run('c', 'BEGIN'), 'INSERT INTO stock VALUES (3)');
      assert.deepEqual(
        new Set(awaited(snapshot)),
        new Set([
          { type: 'row', name: 'stock', inferred: true },
          { type: 'row', name: 'stock' },
        ]),
      );
    });

    it('puts a shared request behind the exclusive request that blocks it', async () => {
      await run('reader', 'BEGIN; SELECT pg_advisory_lock_shared(7); SELECT * FROM stock');
      await block(await run('writer', 'SELECT'), 'SELECT pg_advisory_lock(7)');
      await block(await run('late', 'SELECT'), 'SELECT pg_advisory_lock_shared(7)');
      await block(await run('alter', 'SELECT'), 'ALTER TABLE stock ADD note text');
      const snapshot = await block(await run('query', 'SELECT'), 'SELECT * FROM stock');
      assert.deepEqual(outline(snapshot), ['reader(alter(query))', 'reader(writer(late))']);
    });

    it('claims the scope of an advisory lock only if the sample shows it', async () => {
      await run('a', 'SELECT pg_advisory_lock(1)');
      await (await run('b', 'BEGIN')).query(`SELECT pg_advisory_xact_lock(1 + 1)`);
      await (await run('c', 'BEGIN; SELECT pg_advisory_xact_lock(3)')).query('SELECT');
      const { locks } = await inspectOnce(url());
      assert.deepEqual(locks.map(({ name, expiry }) => `${name} ${expiry}`).sort(), [
        '1 session',
        '2 transaction',
        '3 unknown',
      ]);
    });

    it('has the server cancel a slow sample, reports it, and keeps its one connection', async () => {
      const locker = await run('locker', 'BEGIN');
      const samplers = async (): Promise<unknown[]> => {
        await locker.query('SELECT pg_stat_clear_snapshot()');
        return locker.query(`SELECT pid, state FROM pg_stat_activity WHERE application_name LIKE '% inspector'`);
      };
      await whileAttached(
        url(),
        async ({ inspector, refresh }) => {
          const before = await eventually(async () => {
            const found = await samplers();
            assert.equal(found.length, 1);
            return found;
          });
          await locker.query('LOCK pg_prepared_xacts');
          await refresh();
          const { servers } = inspector.snapshot();
          assert.equal(servers[0]?.error?.code, 'sample-timeout');
          assert.deepEqual(incompleteLists(servers), ['locks', 'waits', 'transactions']);
          await eventually(async () => assert.deepEqual(await samplers(), before));
          await locker.query('ROLLBACK');
          await refresh();
          assert.deepEqual(incompleteLists(inspector.snapshot().servers), []);
        },
        { once: true },
      );
    });
  });

  describe('on MariaDB', () => {
    const { run, block, url, outline } = withServer('mariadb');

    it('gives one inferred warning about readers that it cannot tell apart', async () => {
      await run('a', 'BEGIN; SELECT * FROM stock WHERE id = 1 LOCK IN SHARE MODE');
      await run('b', 'BEGIN; SELECT * FROM stock WHERE id = 2 LOCK IN SHARE MODE');
      assert.deepEqual(outline(await block(await run('w', 'DO 0'), 'DELETE FROM stock WHERE id = 1')), [
        '~a(~w)',
        '~b(~w)',
      ]);
      const { warnings } = await whileAttached(url(), (session) =>
        untilSnapshot(session, (now) => now.warnings.length),
      );
      assert.deepEqual(
        warnings.map(({ inferred, message }) => [inferred, message.en.slice(0, 26)]),
        [[true, 'One of 2 idle transactions']],
      );
    });

    it('puts a reader behind the queued writer that blocks it', async () => {
      const read = 'SELECT * FROM stock WHERE id = 1 LOCK IN SHARE MODE';
      await run('reader', `BEGIN; UPDATE stock SET n = 1 WHERE id = 2; ${read}`);
      await block(await run('writer', 'DO 0'), 'DELETE FROM stock WHERE id = 1');
      assert.deepEqual(outline(await block(await run('late', 'BEGIN'), read)), ['reader(writer(late))']);
    });

    it('finds the holder of an awaited named lock, and infers a schema queue, without the Performance Schema', async () => {
      await run('holder', `BEGIN; SELECT * FROM stock; DO GET_LOCK('migrate', 0)`);
      await block(await run('alter', 'DO 0'), 'ALTER TABLE stock ADD note text');
      await block(await run('query', 'DO 0'), 'SELECT * FROM stock');
      const snapshot = await block(await run('named', 'DO 0'), `DO GET_LOCK('migrate', 600)`);
      assert.deepEqual(
        [outline(snapshot), incompleteLists(snapshot.servers)],
        [['holder(named)', '~holder(~alter(~query))'], ['locks']],
      );
    });

    itInFullSuite("finds a wait although another tool keeps InnoDB's lock tables stale", async () => {
      const tool = await run('tool', 'DO 0');
      tool
        .query(
          'BEGIN NOT ATOMIC FOR i IN 1..10000 DO DO (SELECT count(*) FROM information_schema.innodb_trx), SLEEP(0.01); END FOR; END',
        )
        .catch(() => {});
      await run('holder', 'BEGIN; UPDATE stock SET n = 2 WHERE id = 1');
      assert.deepEqual(outline(await block(await run('w', 'DO 0'), 'DELETE FROM stock WHERE id = 1')), ['holder(w)']);
    });
  });

  itInFullSuite("names a standby's startup process as the blocker", async () => {
    const replication = ['--wal_level=replica', '--max_wal_senders=4'];
    const primary = await startOwnServer('postgres', (args) => [...args, ...replication]);
    const cleanups: (() => Promise<unknown>)[] = [() => primary.close()];
    try {
      const writer = await connectPostgres(primary.endpoint);
      cleanups.unshift(() => disconnect(writer));
      await writer.query('CREATE TABLE stock (id int)');
      const standby = await startOwnServer('postgres', async (args, { folder }) => {
        const data = join(folder, 'data');
        const run = promisify(execFile);
        await rm(data, { recursive: true });
        await run('pg_basebackup', [
          '-RN',
          '-c',
          'fast',
          '-D',
          data,
          '-d',
          connectionUrl('postgres', primary.endpoint),
        ]);
        await run('chown', ['-R', `--reference=${folder}`, data]);
        return [...args, ...replication];
      });
      cleanups.unshift(() => standby.close());
      await writer.query('BEGIN; ALTER TABLE stock ADD note text');
      await writer.query('SELECT pg_switch_wal()');
      const reader = await connectPostgres(standby.endpoint);
      cleanups.unshift(() => disconnect(reader));
      await eventually(async () =>
        assert.ok((await reader.query(`SELECT FROM pg_locks WHERE mode = 'AccessExclusiveLock'`)).rowCount),
      );
      reader.query('SELECT * FROM stock').catch(() => {});
      const snapshot = await whileAttached(connectionUrl('postgres', standby.endpoint), (session) =>
        untilSnapshot(session, ({ transactions }) => transactions.some(({ state }) => state === 'blocked')),
      );
      const [root] = waitTrees(snapshot);
      assert.match(root?.party.actor.client ?? '', /^startup/);
      assert.partialDeepStrictEqual(root?.children[0]?.party.actor, { waitingFor: { type: 'table', name: 'stock' } });
      assert.match(limitation(snapshot, 'standby'), /attach to the primary/);
    } finally {
      for (const cleanup of cleanups) await cleanup();
    }
  });

  it("shows the locks of a Redis Cluster replica, and all kinds of Redisson's waiters", async () => {
    const start = async () => {
      const bus = String(await freePort());
      const options = ['--cluster-enabled', 'yes', '--cluster-port', bus, '--repl-diskless-sync-delay', '0'];
      const node = await startOwnServer('redis', (args) => [...args, ...options]);
      return {
        ...node,
        bus,
        url: connectionUrl('redis', node.endpoint),
        admin: await connectRedis(node.endpoint, true),
      };
    };
    const [primary, replica] = await Promise.all([start(), start()]);
    const subscriber = await connectRedis(primary.endpoint, true);
    try {
      await primary.admin.call('CLUSTER', 'ADDSLOTSRANGE', 0, 16383);
      await replica.admin.config('SET', 'masterauth', primary.endpoint.password ?? '');
      await replica.admin.call('CLUSTER', 'MEET', primary.endpoint.host, primary.endpoint.port, primary.bus);
      const id = String(await primary.admin.call('CLUSTER', 'MYID'));
      await eventually(() => replica.admin.call('CLUSTER', 'REPLICATE', id));
      const thread = `${crypto.randomUUID()}:1`;
      for (const name of ['fair', 'plain', 'rw']) await eventually(() => primary.admin.hset(name, thread, 1));
      await primary.admin.zadd('redisson_lock_timeout:{fair}', 1, 'a:1', 2, 'a:2');
      await subscriber.ssubscribe('redisson_lock__channel:{plain}');
      await subscriber.subscribe('redisson_rwlock:{rw}');
      const waiters = async (url: string): Promise<string[]> =>
        (await inspectOnce(url)).locks.map(({ name, waiters }) => `${name} ${waiters.length}`).sort();
      assert.deepEqual(await waiters(primary.url), ['fair 2', 'plain 1', 'rw 1']);
      await eventually(async () => assert.equal(await replica.admin.dbsize(), 4));
      await eventually(async () =>
        assert.match(String(await replica.admin.call('CLUSTER', 'INFO')), /cluster_state:ok/),
      );
      assert.deepEqual(await waiters(replica.url), ['fair 2', 'plain 0', 'rw 0']);
      assert.match(limitation(await inspectOnce(replica.url), 'replica'), /Waiters/);
    } finally {
      for (const client of [subscriber, primary.admin, replica.admin]) client.disconnect();
      await Promise.all([primary.close(), replica.close()]);
    }
  });
});
