/** Tests attach mode during schema changes, on a standby, behind PgBouncer and at connection limits. */
import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { rm } from 'node:fs/promises';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { createConnection } from 'mysql2/promise';
import pg from 'pg';
import type { Snapshot } from '../../../src/common/protocol/inspector/records.ts';
import type { Endpoint } from '../../../src/servers/core/admin.ts';
import { connectionUrl } from '../../../src/servers/core/connection-url.ts';
import { disconnect } from '../../../src/servers/postgres/connection.ts';
import { itInFullSuite } from '../../support/full-suite.ts';
import {
  assertRefused,
  limitation,
  type OwnServer,
  startOwnServer,
  whileAttached,
} from '../../support/inspector/attached-server.ts';
import { eventually } from '../../support/inspector/redis-deployment.ts';
import { untilSnapshot } from '../../support/inspector/sandbox.ts';
import { startPgBouncer } from '../patterns/conditions/support/pgbouncer.ts';

const replication = ['--wal_level=replica', '--max_wal_senders=4', '--max_connections=20', '--autovacuum=off'];
const urlOf = (endpoint: Endpoint): string => connectionUrl('postgres', endpoint);

/** One line per wait. '~' marks an inferred blocker. */
function waits({ transactions }: Snapshot): string[] {
  const nameOf = (id: string): string | undefined => transactions.find((one) => one.id === id)?.client?.split(' ')[0];
  return transactions.flatMap(({ id, waitingFor, blockedBy }) => {
    const blockers = blockedBy.flatMap(({ transaction, inferred, lock }) => [
      inferred && '~',
      nameOf(transaction),
      lock?.mode,
    ]);
    return waitingFor
      ? [nameOf(id), waitingFor.name, waitingFor.lock?.mode, '<', ...blockers].filter(Boolean).join(' ')
      : [];
  });
}

const untilWait = (endpoint: Endpoint, wait: string): Promise<Snapshot> =>
  whileAttached(urlOf(endpoint), (session) => untilSnapshot(session, (now) => waits(now).includes(wait)));

describe('attaching to a SQL deployment', function () {
  this.timeout(180_000);
  let server: OwnServer;
  const cleanups: (() => unknown)[] = [];
  before(async () => {
    server = await startOwnServer('postgres', (args) => [...args, ...replication]);
  });
  afterEach(async () => {
    for (const cleanup of cleanups.splice(0).reverse()) await cleanup();
  });
  after(() => server?.close());

  async function run(name: string, sql: string, endpoint = server.endpoint): Promise<pg.Client> {
    const client = new pg.Client({ ...endpoint, application_name: name }).on('error', () => {});
    await client.connect();
    cleanups.push(() => disconnect(client));
    await client.query(sql);
    return client;
  }

  async function block(name: string, sql: string, wait: string, endpoint = server.endpoint): Promise<Snapshot> {
    (await run(name, 'SELECT', endpoint)).query(sql).catch(() => {});
    return untilWait(endpoint, `${name} ${wait}`);
  }

  async function pooler(settings = ''): Promise<Endpoint> {
    const { endpoint, close } = await startPgBouncer(server.endpoint, 1, settings);
    cleanups.push(close);
    return endpoint;
  }

  it('reports the modes and blockers of rows, schema changes and concurrent index builds', async () => {
    await run('setup', 'CREATE TABLE a (n int); CREATE TABLE b AS SELECT 1 AS n');
    await run('old', 'BEGIN; SELECT FROM a; UPDATE b SET n = 2');
    await block('index', 'CREATE INDEX CONCURRENTLY ON b (n)', 'virtualxid < old');
    await block('row', 'SELECT FROM b FOR UPDATE', 'b FOR UPDATE < old');
    await block('alter', 'ALTER TABLE a ADD m int', 'a AccessExclusiveLock < old AccessShareLock');
    await block('query', 'SELECT FROM a', 'a AccessShareLock < alter AccessExclusiveLock');
  });

  it("explains PgBouncer's errors", async () => {
    const endpoint = await pooler(`query_wait_timeout = 1\nadmin_users = ${server.endpoint.user}`);
    await assertRefused(urlOf({ ...endpoint, database: 'pgbouncer' }), 'unsupported-server', /admin console/);
    await assertRefused(urlOf({ ...endpoint, password: 'incorrect' }), 'access-denied');
    await eventually(() => run('holder', 'BEGIN', endpoint));
    await assertRefused(urlOf(endpoint), 'pool-timeout', /query_wait_timeout/);
    const small = await pooler('max_client_conn = 1');
    await run('only', 'SELECT', small);
    await assertRefused(urlOf(small), 'connection-limit', /max_client_conn/);
  });

  itInFullSuite('explains a full pool before and during an inspection, and recovers', async () => {
    const endpoint = await pooler('max_db_connections = 1\nmax_user_connections = 1');
    await assertRefused(urlOf({ ...endpoint, database: 'pgbouncer' }), 'unsupported-server', /admin console/);
    await whileAttached(urlOf(endpoint), async (session) => {
      const holder = await run('holder', 'BEGIN', endpoint);
      const [{ servers }] = await Promise.all([
        untilSnapshot(session, (now) => now.servers[0]?.error),
        assertRefused(urlOf(endpoint), 'pool-timeout', /accepted the login.*PgBouncer/),
        // The first login to a pool needs a server connection too.
        assertRefused(urlOf({ ...endpoint, database: 'template1' }), 'unreachable', /accepted the connection/),
      ]);
      assert.equal(servers[0]?.error?.code, 'pool-timeout');
      await holder.query('COMMIT');
      await untilSnapshot(session, (now) => now.servers[0]?.state === 'connected');
    });
  });

  itInFullSuite('explains conflicts with replay on a standby', async () => {
    const writer = await run('writer', 'CREATE TABLE stock AS SELECT generate_series(1, 9) AS n');
    const { endpoint, close } = await startOwnServer('postgres', async (args, { folder }) => {
      const [data, execute] = [join(folder, 'data'), promisify(execFile)];
      await rm(data, { recursive: true });
      await execute('pg_basebackup', ['-RN', '-c', 'fast', '-D', data, '-d', urlOf(server.endpoint)]);
      await execute('chown', ['-R', `--reference=${folder}`, data]);
      return [...args, ...replication, '--max_standby_streaming_delay=-1', '--max_standby_archive_delay=-1'];
    });
    cleanups.push(close);
    const report = await run('report', 'BEGIN ISOLATION LEVEL REPEATABLE READ; SELECT FROM stock', endpoint);
    for (const sql of ['DELETE FROM stock WHERE n = 1', 'VACUUM stock', 'SELECT pg_switch_wal()'])
      await writer.query(sql);
    const vacuum = await untilWait(endpoint, 'startup RecoveryConflictSnapshot < ~ report');
    assert.match(limitation(vacuum, 'replay-waiting'), /falling behind/);

    await report.query('COMMIT; BEGIN; SELECT FROM stock');
    await writer.query('BEGIN; ALTER TABLE stock ADD note text; SELECT pg_switch_wal()');
    const alter = await untilWait(endpoint, 'startup stock AccessExclusiveLock < report AccessShareLock');
    assert.ok(limitation(alter, 'replay-waiting') && !limitation(alter, 'replayed-lock'));

    await report.query('COMMIT');
    const query = await block(
      'query',
      'SELECT FROM stock',
      'stock AccessShareLock < startup AccessExclusiveLock',
      endpoint,
    );
    assert.ok(limitation(query, 'replayed-lock') && !limitation(query, 'replay-waiting'));
  });

  itInFullSuite("explains Postgres's connection limits", async () => {
    const password = crypto.randomUUID();
    await run('setup', `CREATE USER limited CONNECTION LIMIT 0 PASSWORD '${password}'`);
    await assertRefused(urlOf({ ...server.endpoint, user: 'limited', password }), 'connection-limit', /for role/);
    for (let i = 0; i < 20; i += 1) await run('filler', 'SELECT').catch(() => {});
    await assertRefused(urlOf(server.endpoint), 'connection-limit', /too many clients/);
  });

  itInFullSuite("explains MySQL's connection limit", async () => {
    const { endpoint, close } = await startOwnServer('mysql', (args) => [...args, '--max-connections=10']);
    cleanups.push(close);
    for (let i = 0; i < 11; i += 1) {
      const connection = await eventually(() => createConnection(endpoint));
      cleanups.push(() => connection.destroy());
    }
    await assertRefused(connectionUrl('mysql', endpoint), 'connection-limit', /Too many connections/);
  });
});
