import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { promisify } from 'node:util';
import type { Client } from 'pg';
import { retryUntilReady } from '../../../src/common/platform/timeouts.ts';
import { connectionUrl } from '../../../src/servers/core/connection-url.ts';
import { connectPostgres, disconnect } from '../../../src/servers/postgres/connection.ts';
import { samplerName } from '../../../src/servers/postgres/sampler-query.ts';
import { itInFullSuite } from '../../support/full-suite.ts';
import {
  asRemote,
  assertConnects,
  assertReconnects,
  assertRefused,
  inspectOnce,
  limitation,
  type OwnServer,
  reader,
  readerPassword,
  startOwnServer,
  whileAttached,
} from '../../support/inspector/attached-server.ts';
import { untilSnapshot } from '../../support/inspector/sandbox.ts';

describe('attaching to Postgres', () => {
  let server: OwnServer;
  let admin: Client;
  let url: string;
  const clients: Client[] = [];

  async function connect(name: string, database = 'shop'): Promise<Client> {
    const client = await connectPostgres({ ...server.endpoint, database }, name);
    clients.push(client);
    return client;
  }

  function untilLogged(part: string): Promise<void> {
    return retryUntilReady(AbortSignal.timeout(30_000), 20, async () =>
      assert.ok(server.log.some((line) => line.includes(part))),
    );
  }

  before(async () => {
    server = await startOwnServer('postgres', (args, { cert, key }) => [
      ...args,
      `--ssl_cert_file=${cert}`,
      `--ssl_key_file=${key}`,
      '--log_statement=all',
      '--log_line_prefix=%a|%x|',
      '--fsync=off',
    ]);
    url = `postgresql://${reader}@${server.address}`;
    admin = await connect('admin', 'postgres');
    await admin.query('CREATE DATABASE shop');
    await admin.query(`CREATE USER reader PASSWORD '${readerPassword}' IN ROLE pg_monitor; CREATE USER guest PASSWORD '${readerPassword}';
      REVOKE CONNECT ON DATABASE shop FROM PUBLIC; GRANT CONNECT ON DATABASE shop TO reader`);
    const holder = await connect('holder');
    await holder.query(
      'CREATE TABLE stock (id int PRIMARY KEY); CREATE TABLE audit (); INSERT INTO stock VALUES (1), (2)',
    );
    await holder.query(`BEGIN; DELETE FROM stock WHERE id = 2; PREPARE TRANSACTION 'order-1'`);
    await holder.query(
      'BEGIN; SELECT pg_advisory_lock(-42), pg_advisory_lock_shared(1, -2); LOCK audit; DELETE FROM stock WHERE id = 1',
    );
    const blocked = {
      row: 'DELETE FROM stock WHERE id = 1',
      prepared: 'DELETE FROM stock WHERE id = 2',
      table: 'SELECT FROM audit',
      advisory: 'SELECT pg_advisory_lock(-42)',
    };
    for (const [name, sql] of Object.entries(blocked)) void (await connect(name)).query(sql).catch(() => {});
    await whileAttached(url, (session) =>
      untilSnapshot(session, ({ transactions }) => transactions.filter((one) => one.waitingFor).length === 4),
    );
  });
  after(async () => {
    await server?.close();
    await Promise.all(clients.map(disconnect));
  });

  it('shows blockers, prepared transactions and advisory locks in another database', async () => {
    const { transactions, locks } = await whileAttached(url, (session) =>
      untilSnapshot(session, (now) => now.transactions.some(({ tables }) => tables.length > 0)),
    );
    const holder = transactions.find(({ state }) => state === 'idle-in-transaction');
    const prepared = transactions.find(({ gid }) => gid === 'order-1');
    assert.deepEqual([holder?.tables, prepared?.tables], [['audit', 'stock'], ['stock']]);
    const waitOf = (name: string): unknown[] => {
      const { waitingFor, blockedBy = [] } = transactions.find(({ client }) => client?.startsWith(name)) ?? {};
      return [waitingFor?.type, waitingFor?.name, ...blockedBy.map(({ transaction }) => transaction)];
    };
    assert.deepEqual(waitOf('row'), ['row', 'stock', holder?.id]);
    assert.deepEqual(waitOf('table'), ['table', 'audit', holder?.id]);
    assert.deepEqual(waitOf('prepared'), ['row', 'stock', prepared?.id]);
    assert.deepEqual(
      locks.map(({ name, database, holders, waiters }) => [name, database, holders[0]?.session, waiters.length]).sort(),
      [
        ['-42', 'shop', holder?.session, 1],
        ['1,-2', 'shop', holder?.session, 0],
      ],
    );
  });

  it('shows blockers without pg_monitor and names the missing grants', async () => {
    const snapshot = await whileAttached(url.replace('reader', 'guest'), (session) =>
      untilSnapshot(session, (now) => limitation(now, 'table-names')),
    );
    assert.equal(snapshot.transactions.filter(({ blockedBy }) => blockedBy.length > 0).length, 3);
    assert.match(limitation(snapshot, 'partial-privileges'), /GRANT pg_monitor TO "guest";/);
    assert.match(limitation(snapshot, 'table-names'), /GRANT CONNECT ON DATABASE "shop" TO "guest";/);
  });

  it('sends only reads with a time limit according to log_statement=all, even as a superuser', async () => {
    await whileAttached(connectionUrl('postgres', server.endpoint), (session) => session.refresh());
    await admin.query(`SELECT 'end of log'`);
    await untilLogged('end of log');
    const entries = server.log
      .join('\n')
      .split(/\n(?!\t)/)
      .filter((entry) => entry.startsWith(`${samplerName}|`) && entry.includes('|LOG:'));
    assert.ok(entries.some((entry) => entry.includes('pg_locks')));
    for (const entry of entries) {
      const limited = /\|0\|LOG: +statement: \/\* [\w-]+ \*\/ SET LOCAL statement_timeout = 3000;\s+(SELECT|WITH)\b/;
      assert.match(entry, limited);
      assert.doesNotMatch(
        entry.replace(limited, ''),
        /;(?!\s+SELECT )|\b(INSERT|UPDATE|DELETE|MERGE|INTO|SET|set_config|pg_\w*(advisory|terminate|cancel)\w*)\b/i,
      );
    }
  });

  it('accepts a JDBC URL and PGPASSWORD', () =>
    assertConnects(`jdbc:postgresql://${server.address}/shop?user=reader`, {
      environment: { PGPASSWORD: readerPassword },
    }));

  it('builds a URL that psql accepts', async () => {
    const built = connectionUrl('postgres', { ...server.endpoint, user: 'reader', password: readerPassword });
    assert.equal((await promisify(execFile)('psql', ['-XAtc', 'SELECT user', built])).stdout.trim(), 'reader');
  });

  it('explains login, database and privilege errors', async () => {
    await assertRefused(`postgres://reader@${server.address}`, 'access-denied', /requires.*PGPASSWORD/);
    await assertRefused(`postgres://reader:hunter2@${server.address}`, 'access-denied', /rejected/);
    await assertRefused(`postgres://${server.address}`, 'access-denied');
    await assertRefused(`${url}/missing`, 'unknown-database');
    await assertRefused(`${url.replace('reader', 'guest')}/shop`, 'missing-privilege', /GRANT CONNECT/);
  });

  it('verifies TLS and explains its failures', async () => {
    await assertRefused(`${url}?sslmode=require`, 'tls-mismatch');
    await assertRefused(asRemote(url), 'tls-mismatch', /sslrootcert.*sslmode=disable/);
    await assertConnects(`${asRemote(url)}?sslmode=disable`);
    await admin.query('ALTER SYSTEM SET ssl = on');
    await admin.query('SELECT pg_reload_conf()');
    await untilLogged('"ssl" changed');
    const otherName = `${url.replace('127.0.0.1', 'localhost')}?sslrootcert=${server.cert}`;
    await assertConnects(`${url}?sslmode=verify-full&sslrootcert=${server.cert}`);
    await assertConnects(`${otherName}&sslmode=verify-ca`);
    await assertRefused(otherName, 'untrusted-certificate', /another host/);
    await assertRefused(`${url}?sslmode=verify-full`, 'untrusted-certificate', /sslrootcert/);
    await assertRefused(asRemote(url), 'untrusted-certificate', /sslrootcert.*sslmode=require/);
    assert.match(limitation(await inspectOnce(`${asRemote(url)}?sslmode=require`), 'tls-unverified'), /verify-full/);
  });

  itInFullSuite('reconnects after a hang', () => assertReconnects(server, url, 'hang'));
  it('reconnects after a crash', () => assertReconnects(server, url, 'crash'));
});
