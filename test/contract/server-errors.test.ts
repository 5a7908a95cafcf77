/** Injects errors on links to real servers, and checks that each server's state matches the error. */
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { Redis } from 'ioredis';
import mysql from 'mysql2/promise';
import pg from 'pg';
import type { Database } from '../../src/common/learner-api/api.ts';
import { retryUntilReady } from '../../src/common/platform/timeouts.ts';
import type { ClientLink } from '../../src/common/protocol/client-messages.ts';
import { redisErrors } from '../../src/common/servers/redis-error-rules.ts';
import type { ServerErrorCode } from '../../src/common/servers/server-errors.ts';
import type { ServerKind } from '../../src/common/servers/server-kinds.ts';
import { databaseOfPool } from '../../src/patterns/postgres.ts';
import type { ErrorInjector } from '../../src/servers/core/error-injector.ts';
import { errorInjectorFor } from '../../src/servers/error-injectors.ts';
import { connect as connectMariaDb } from '../../src/servers/mariadb/connector.ts';
import { Link } from '../../src/servers/network/link.ts';
import { connectPostgresDatabase } from '../../src/servers/postgres/connector.ts';
import type { ServerNode } from '../../src/servers/runtimes/runtime.ts';
import { assertLockErrors } from '../support/servers/lock-errors.ts';
import { message } from '../support/servers/postgres-messages.ts';
import { traced } from '../support/servers/wire-relay.ts';
import { processesRuntime, startOptions, uniqueId } from './support/runtimes.ts';
import { postgres, redis } from './support/server-operations.ts';

describe('injected server errors', function () {
  this.timeout(90_000);
  const testRuntime = processesRuntime();
  let node: ServerNode;
  let link: Link;
  let address: ClientLink;
  let injector: ErrorInjector;
  after(() => testRuntime.close());

  function useServer(kind: ServerKind): void {
    before(async () => {
      node = await testRuntime.runtime.start(uniqueId(kind), kind, startOptions());
    });
    beforeEach(async () => {
      link = await Link.open('A>server', () => node.endpoint);
      link.interceptor = injector = errorInjectorFor(node) as ErrorInjector;
      address = { kind, ...node.endpoint, host: '127.0.0.1', port: link.port };
    });
    afterEach(() => link.close());
  }

  const reject = (error: ServerErrorCode, command: string, times = 1): void =>
    injector.start({ error, command, times }, () => {});

  describe('Postgres', () => {
    useServer('postgres');
    let client: pg.Client;
    const direct = (sql: string) => postgres(node.endpoint, async (one) => (await one.query(sql)).rows);
    const stored = async () => (await direct('SELECT n FROM t ORDER BY n')).map(({ n }) => n);
    beforeEach(async () => {
      await direct('DROP TABLE IF EXISTS t; CREATE TABLE t (n int)');
      client = new pg.Client(address).on('error', () => {});
      await client.connect();
    });

    for (const protocol of ['simple queries', 'named statements']) {
      const run = (text: string) => client.query(protocol === 'simple queries' ? { text } : { text, name: text });

      it(`aborts the transaction, with ${protocol}`, async () => {
        for (const code of ['40001', '40P01', '57014'] as const) {
          reject(code, 'UPDATE');
          await run('BEGIN ISOLATION LEVEL SERIALIZABLE');
          await run('INSERT INTO t VALUES (1)');
          await assert.rejects(run('UPDATE t SET n = 2'), { code, severity: 'ERROR' });
          await assert.rejects(run('SELECT 1'), { code: '25P02' });
          reject('40001', 'COMMIT');
          assert.equal((await run('COMMIT')).command, 'ROLLBACK');
        }
        assert.deepEqual(await stored(), []);
      });

      it(`fails each retry from a savepoint until the fault ends, with ${protocol}`, async () => {
        await client.query('BEGIN; INSERT INTO t VALUES (1); SAVEPOINT s');
        reject('40P01', 'INSERT', 2);
        for (let attempt = 0; attempt < 2; attempt++) {
          await assert.rejects(run('INSERT INTO t VALUES (2)'), { code: '40P01' });
          await run('ROLLBACK TO s');
        }
        await run('INSERT INTO t VALUES (2)');
        await run('COMMIT');
        assert.deepEqual(await stored(), [1, 2]);
      });

      it(`fails only a serializable COMMIT and ends its transaction, with ${protocol}`, async () => {
        reject('40001', 'COMMIT');
        await client.query('BEGIN; INSERT INTO t VALUES (1)');
        await run('COMMIT');
        await client.query('BEGIN ISOLATION LEVEL SERIALIZABLE; INSERT INTO t VALUES (2)');
        await assert.rejects(run('COMMIT'), { code: '40001' });
        await run('INSERT INTO t VALUES (3)');
        assert.deepEqual(await stored(), [1, 3]);
      });

      it(`terminates the session and leaves a transaction prepared, with ${protocol}`, async () => {
        await client.query("SELECT pg_advisory_lock(1); BEGIN; INSERT INTO t VALUES (1); PREPARE TRANSACTION 'p'");
        reject('57P01', 'COMMIT PREPARED');
        await assert.rejects(run("COMMIT PREPARED 'p'"), { code: '57P01', routine: 'ProcessInterrupts' });
        await direct('SELECT pg_advisory_lock(1)');
        assert.deepEqual(await stored(), []);
        await direct("COMMIT PREPARED 'p'");
        assert.deepEqual(await stored(), [1]);
      });
    }

    it('terminates a session whose role may not signal its own backend', async () => {
      await client.query('SET ROLE pg_monitor');
      const ended = new Promise((resolve) => client.once('end', resolve));
      reject('57P01', 'SELECT');
      await assert.rejects(client.query('SELECT 1'), { code: '57P01', severity: 'FATAL' });
      await ended;
    });

    it('runs a pipelined BEGIN and skips the statements after the error', async () => {
      const connection = client.connection.removeAllListeners().on('error', () => {});
      const seen: string[] = [];
      connection.on('commandComplete', ({ text }) => seen.push(text)).on('errorMessage', ({ code }) => seen.push(code));
      const execute = (sql: string) => [
        message('P', '', sql, 0),
        message('B', '', '', 0, 0, 0),
        message('E', '', 0, 0),
      ];
      reject('57014', 'INSERT');
      const pipeline = ['BEGIN', 'INSERT INTO t VALUES (1)', 'COMMIT'].flatMap(execute);
      connection.stream.write(Buffer.concat([...pipeline, message('S')]));
      const [{ status }] = await once(connection, 'readyForQuery');
      assert.deepEqual([...seen, status], ['BEGIN', '57014', 'E']);
    });

    async function assertSurvives(database: Database): Promise<void> {
      const insert = () => database.transaction(({ query }) => query('INSERT INTO t VALUES (1)').catch(() => {}));
      reject('57014', 'INSERT');
      await assert.rejects(insert(), /rolled back/);
      for (const command of ['BEGIN', 'COMMIT']) {
        reject('57P01', command);
        await assert.rejects(insert(), { code: '57P01' });
      }
      await insert();
      assert.deepEqual(await stored(), [1]);
    }

    it('records the codes, and the connector replaces a terminated connection', async () => {
      const lines = await traced(async (tracer) =>
        assertSurvives(await connectPostgresDatabase(address, tracer, 'db')),
      );
      const failures = lines.filter((line) => /^(fail|info)/.test(line)).map((line) => line.replace(/ .* /, ' '));
      assert.deepEqual(failures, ['fail (57014)', 'info (57P01)', 'info (57P01)']);
    });

    it('leaves the pool adapter of the patterns usable', async () => {
      const pool = new pg.Pool(address);
      await assertSurvives(databaseOfPool(pool)).finally(() => pool.end());
    });
  });

  describe('Redis', () => {
    useServer('redis');
    let client: Redis;
    beforeEach(async () => {
      client = new Redis({ ...address, retryStrategy: null }).on('error', () => {});
      await client.flushall();
    });

    it('offers only errors that the server’s command flags allow', async () => {
      for (const [name, , flags] of (await client.call('COMMAND')) as [string, number, string[]][]) {
        // The flags of these commands depend on the script or subcommand.
        if (/^(evalsha|fcall|xgroup)$/.test(name)) continue;
        const has = (flag: string) => flags.includes(flag);
        const allowed = { READONLY: has('write'), OOM: has('denyoom'), LOADING: !has('loading') };
        for (const code of redisErrors(name, '', undefined)) assert.ok(allowed[code], `${name} ${code}`);
      }
    });

    it('keeps a pipeline in order, and does not affect other clients', async () => {
      reject('LOADING', 'INCR', 2);
      assert.equal(await redis(node.endpoint, (other) => other.incr('n')), 1);
      const replies = await client.pipeline().get('n').incr('n').get('n').incr('n').incr('n').exec();
      const outcomes = replies?.map(([error, value]) => error?.message.split(' ')[0] ?? value);
      assert.deepEqual(outcomes, ['1', 'LOADING', '1', 'LOADING', 2]);
    });

    it('discards a transaction if a queued command or EXEC is rejected', async () => {
      for (const command of ['SET', 'EXEC']) {
        reject('OOM', command);
        await assert.rejects(client.multi().incr('n').set('k', 1).exec(), /EXECABORT/);
        assert.equal(await client.exists('n', 'k'), 0);
      }
    });

    it('fails a script only when it reaches a write', async () => {
      const script = "if redis.call('get', KEYS[1]) == ARGV[1] then return redis.call('del', KEYS[1]) end return 0";
      await client.set('k', 'A');
      const sha = String(await client.script('LOAD', script));
      reject('READONLY', 'EVAL', 4);
      assert.equal(await client.eval(script, 1, 'k', 'B'), 0);
      await assert.rejects(client.evalsha('0'.repeat(40), 0), /NOSCRIPT/);
      await assert.rejects(client.eval(script, 1, 'k', 'A'), { message: /^READONLY/ });
      await assert.rejects(client.evalsha(sha, 1, 'k', 'A'), { message: /^READONLY/ });
      assert.equal(await client.evalsha(sha, 1, 'k', 'A'), 1);
    });

    it('gives the same responses as a server that is out of memory', async () => {
      const attempts = {
        SET: () => client.set('k', 1),
        DEL: () => client.del('k'),
        EVAL: () => client.eval("return redis.call('incr', KEYS[1])", 1, 'k'),
      };
      for (const [command, attempt] of Object.entries(attempts)) {
        await client.config('SET', 'maxmemory', 1);
        const real = await attempt().catch(String);
        await client.config('SET', 'maxmemory', 0);
        reject('OOM', command);
        assert.equal(await attempt().catch(String), real);
      }
    });
  });

  describe('MariaDB', () => {
    useServer('mariadb');

    it('interrupts one statement, and keeps a prepared branch when it kills the connection', async () => {
      const lines = await traced(async (tracer) => {
        const database = await connectMariaDb(address, tracer, 'db');
        await database.query('CREATE TABLE t (n int)');
        await database.session(async ({ query }) => {
          await query("XA START 'x'");
          await query('INSERT INTO t VALUES (1)');
          reject('1317', 'INSERT');
          await assert.rejects(query('INSERT INTO t VALUES (2)'), { code: 'ER_QUERY_INTERRUPTED' });
          assert.deepEqual((await query('SELECT n FROM t')).rows, [{ n: 1 }]);
          await query("XA END 'x'");
          await query("XA PREPARE 'x'");
          reject('1927', 'XA COMMIT');
          await assert.rejects(query("XA COMMIT 'x'"), { errno: 1927 });
          await assert.rejects(query('SELECT 1'));
        });
        reject('1927', 'XA RECOVER');
        await assert.rejects(database.query('XA RECOVER'), { errno: 1927 });
        assert.equal((await database.query('XA RECOVER')).rowCount, 1);
        assert.deepEqual((await database.query('SELECT n FROM t')).rows, []);
      });
      assert.match(lines.join('\n'), /^fail .*\(1317\)$[\s\S]*^info .*\(1927\)$/m);
    });

    it('leaves a branch prepared on its connection, as a real interruption of XA COMMIT does', async () => {
      const { host, port, user, password } = address;
      const open = () => mysql.createConnection({ host, port, user, password, multipleStatements: true });
      const [client, backup] = await Promise.all([open(), open()]);
      await client.query('CREATE DATABASE branches; CREATE TABLE branches.t (n int)');
      await client.query("XA START 'y'; INSERT INTO branches.t VALUES (1); XA END 'y'; XA PREPARE 'y'");
      await backup.query('FLUSH TABLES WITH READ LOCK');
      const real = assert.rejects(client.query("XA COMMIT 'y'"), { errno: 1317 });
      const waiting = "SELECT 1 FROM information_schema.processlist WHERE id = ? AND state LIKE 'Waiting for%'";
      await retryUntilReady(AbortSignal.timeout(30_000), 20, async () =>
        assert.notDeepEqual((await backup.query(waiting, [client.threadId]))[0], []),
      );
      await backup.query(`KILL QUERY ${client.threadId}`);
      await real;
      await backup.query('UNLOCK TABLES');
      reject('1317', 'XA COMMIT');
      await assert.rejects(client.query("XA COMMIT 'y'"), { errno: 1317 });
      await assert.rejects(backup.query("XA COMMIT 'y'"), { code: 'ER_XAER_NOTA' });
      await client.query("XA COMMIT 'y'");
      assert.deepEqual((await backup.query('SELECT n FROM branches.t'))[0], [{ n: 1 }]);
      await Promise.all([client.end(), backup.end()]);
    });

    it('rolls back the statement after a lock wait timeout, and the transaction after a deadlock', async () => {
      const { host, port, user, password, database } = address;
      const client = await mysql.createConnection({ host, port, user, password, database });
      await assertLockErrors(client, injector).finally(() => client.end());
    });

    it('interrupts a prepared statement, but not the statements with which a driver sets up', async () => {
      const { host, port, user, password } = address;
      const client = await mysql.createConnection({ host, port, user, password });
      reject('1317', 'SELECT');
      await client.query('SELECT @@session.autocommit');
      await assert.rejects(client.execute('SELECT ? AS v', ['a']), { code: 'ER_QUERY_INTERRUPTED' });
      assert.deepEqual((await client.execute('SELECT ? AS v', ['b']))[0], [{ v: 'b' }]);
      await client.end();
    });
  });
});
