import assert from 'node:assert/strict';
import type { Connection } from 'mysql2/promise';
import type { TransactionRecord } from '../../../src/common/protocol/inspector/records.ts';
import { connectionUrl } from '../../../src/servers/core/connection-url.ts';
import { connectMariaDb, disconnect, rowsOf } from '../../../src/servers/mariadb/connection.ts';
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

describe('attaching to MariaDB', () => {
  let server: OwnServer;
  let admin: Connection;
  let url: string;
  const clients: Connection[] = [];

  async function connect(): Promise<Connection> {
    const client = await connectMariaDb(server.endpoint);
    clients.push(client);
    return client;
  }

  before(async () => {
    server = await startOwnServer('mariadb', (args, { cert, key }) => [
      ...args,
      `--ssl-cert=${cert}`,
      `--ssl-key=${key}`,
      `--ssl-ca=${cert}`,
      '--log-output=TABLE',
      '--default-time-zone=+08:00',
      '--innodb-lock-wait-timeout=600',
    ]);
    url = `mariadb://${reader}@${server.address}`;
    admin = await connect();
    await admin.query(`CREATE USER reader IDENTIFIED BY '${readerPassword}', guest IDENTIFIED BY '${readerPassword}';
      CREATE USER certified IDENTIFIED BY '${readerPassword}' REQUIRE X509; GRANT PROCESS ON *.* TO reader;
      CREATE TABLE stock (id int PRIMARY KEY); INSERT INTO stock VALUES (1), (2), (3)`);
  });
  after(async () => {
    await server?.close();
    await Promise.all(clients.map(disconnect));
  });

  it('distinguishes an idle blocker from attached and detached XA branches with only the PROCESS privilege', () =>
    whileAttached(url, async (session) => {
      const blockerOf = async (row: number): Promise<TransactionRecord | undefined> => {
        const waiter = await connect();
        void waiter.query(`DELETE FROM stock WHERE id = ${row}`).catch(() => {});
        const isWaiter = (one: TransactionRecord): boolean =>
          one.session === String(waiter.threadId) && one.state === 'blocked';
        const { transactions } = await untilSnapshot(session, (now) => now.transactions.some(isWaiter));
        const { waitingFor, blockedBy = [] } = transactions.find(isWaiter) ?? {};
        const lock = { scope: 'record', mode: 'X,REC_NOT_GAP', index: 'PRIMARY' };
        assert.deepEqual([waitingFor, blockedBy.length], [{ type: 'row', name: 'stock', lock }, 1]);
        return transactions.find(({ id }) => id === blockedBy[0]?.transaction);
      };
      for (const row of [1, 2]) {
        const branch = await connect();
        await branch.query(
          `XA START 'x${row}'; DELETE FROM stock WHERE id = ${row}; XA END 'x${row}'; XA PREPARE 'x${row}'`,
        );
        if (row === 1) await disconnect(branch);
        assert.equal((await blockerOf(row))?.gid, `x${row}`);
      }
      await (await connect()).query('BEGIN; SELECT * FROM stock');
      const holder = await connect();
      await holder.query('BEGIN; SELECT * FROM stock WHERE id = 3 LOCK IN SHARE MODE');
      const blocker = await blockerOf(3);
      assert.equal(blocker?.session, String(holder.threadId));
      assert.equal(blocker.state, 'idle-in-transaction');
      assert.ok(Math.abs(blocker.since) < 600e9, 'the age does not depend on the time zone');
    }));

  it('sends only reads with a time limit according to the general log, even with all privileges', async () => {
    await admin.query('SET GLOBAL general_log = ON');
    await whileAttached(connectionUrl('mariadb', server.endpoint), (session) => session.refresh());
    await admin.query('SET GLOBAL general_log = OFF');
    const log = await rowsOf<{ argument: string }>(
      admin,
      `SELECT argument FROM mysql.general_log WHERE thread_id <> CONNECTION_ID() AND command_type NOT IN ('Connect', 'Quit')`,
    );
    assert.ok(log.some(({ argument }) => argument.includes('innodb_trx')));
    for (const { argument } of log) {
      assert.match(
        argument,
        /^\/\* [\w-]+ \*\/ \/\*M! SET STATEMENT max_statement_time = 3 FOR \*\/\s+(SELECT |XA RECOVER$|SHOW GLOBAL STATUS |SHOW ENGINE INNODB STATUS$)/,
      );
      assert.doesNotMatch(argument, /;|\b(INTO|UPDATE|SHARE|GET_LOCK)\b/i);
    }
  });

  it('names the missing PROCESS privilege', async () => {
    assert.match(
      limitation(await inspectOnce(url.replace('reader', 'guest')), 'partial-privileges'),
      /GRANT PROCESS ON \*\.\* TO 'guest'@'%';/,
    );
  });

  it('accepts a JDBC URL and MYSQL_PWD', () =>
    assertConnects(`jdbc:mysql://${server.address}/?user=reader&useSSL=false`, {
      environment: { MYSQL_PWD: readerPassword },
    }));

  it('explains login, database and privilege errors', async () => {
    await assertRefused(`mysql://reader@${server.address}`, 'access-denied', /requires.*MYSQL_PWD/);
    await assertRefused(`mysql://reader:hunter2@${server.address}`, 'access-denied', /rejected/);
    await assertRefused(connectionUrl('mariadb', { ...server.endpoint, database: 'missing' }), 'unknown-database');
    await assertRefused(`${url}/lab`, 'missing-privilege', /Remove the database/);
  });

  it('verifies TLS and explains its failures', async () => {
    const trusted = `${url}?sslrootcert=${server.cert}`;
    await assertConnects(`${trusted.replace('reader', 'certified')}&sslcert=${server.cert}&sslkey=${server.key}`);
    await assertRefused(trusted.replace('127.0.0.1', 'localhost'), 'untrusted-certificate', /another host/);
    await assertRefused(`${url}?sslmode=verify-full`, 'untrusted-certificate', /sslrootcert/);
    await assertRefused(asRemote(url), 'untrusted-certificate', /sslrootcert.*sslmode=require/);
    await assertConnects(`${asRemote(url)}?sslmode=require`);
    await admin.query('SET GLOBAL require_secure_transport = ON');
    await assertConnects(url);
    // MariaDB 10 reports this as a failed login, so the error code depends on the version.
    await assert.rejects(inspectOnce(`${url}?sslmode=disable`), /requires TLS/);
  });

  itInFullSuite('connects to a server without TLS unless the URL requires it', async () => {
    const plain = await startOwnServer('mariadb', (args) => [...args, '--skip-ssl']);
    try {
      await assertConnects(connectionUrl('mariadb', plain.endpoint));
      await assertRefused(asRemote(connectionUrl('mariadb', plain.endpoint)), 'tls-mismatch', /sslmode=disable/);
      await assertRefused(`${connectionUrl('mariadb', plain.endpoint)}?sslmode=require`, 'tls-mismatch');
    } finally {
      await plain.close();
    }
  });
  itInFullSuite('reconnects after a hang', () => assertReconnects(server, url, 'hang'));
  itInFullSuite('reconnects after a crash', () =>
    assertReconnects(server, connectionUrl('mariadb', server.endpoint), 'crash'),
  );
});
