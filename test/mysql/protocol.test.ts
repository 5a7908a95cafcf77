/** The parts of the protocol that only MySQL has, in the relay that labs and Break My Service use. */
import assert from 'node:assert/strict';
import mysql from 'mysql2/promise';
import type { ClientLink } from '../../src/common/protocol/client-messages.ts';
import { connectionUrl, jdbcUrl } from '../../src/servers/core/connection-url.ts';
import { errorInjectorFor } from '../../src/servers/error-injectors.ts';
import { skippedTime } from '../../src/servers/instrumentation/skipped-time.ts';
import { rowsOf, withMariaDb } from '../../src/servers/mariadb/connection.ts';
import { connect } from '../../src/servers/mariadb/connector.ts';
import { Link } from '../../src/servers/network/link.ts';
import { type OwnServer, startOwnServer } from '../support/inspector/attached-server.ts';
import { assertLockErrors } from '../support/servers/lock-errors.ts';
import { connectorJ, goClient, javaClient, olderConnectorJ, pythonClient } from '../support/servers/mysql-drivers.ts';
import { relayed, traced } from '../support/servers/wire-relay.ts';
import { goDsn, itemsTable, outputOf, plainJdbcUrl } from './support.ts';

describe("MySQL's protocol", () => {
  let node: OwnServer;
  let server: ClientLink;
  const direct = (sql: string) => withMariaDb(node.endpoint, (client) => rowsOf(client, sql));
  const sent = (lines: readonly string[]): unknown[][] =>
    lines.flatMap((line) => (line.startsWith('invoke') ? [JSON.parse(line.slice(line.indexOf('[')))] : []));

  before(async () => {
    node = await startOwnServer('mysql', (args, { cert, key }) => [
      ...args,
      `--ssl-cert=${cert}`,
      `--ssl-key=${key}`,
      '--tls-version=TLSv1.2,TLSv1.3',
    ]);
    server = { ...node.endpoint, kind: 'mysql' };
  });
  beforeEach(() => direct(itemsTable));
  after(() => node?.close());

  function withMysql2(to: ClientLink, use: (client: mysql.Connection) => Promise<unknown>, options = {}) {
    return relayed(to, async (link) => {
      const client = await mysql.createConnection({ uri: connectionUrl('mysql', link), ...options });
      await use(client.on('error', () => {})).finally(() => client.destroy());
    });
  }

  for (const [version, jars] of Object.entries({ ...olderConnectorJ, current: connectorJ })) {
    it(`carries cached and RSA logins of Connector/J ${version}, and records only the application's statements`, async () => {
      const usual =
        'useUnicode=true&characterEncoding=utf8&serverTimezone=Asia/Shanghai&autoReconnect=true&allowMultiQueries=true';
      const client = await javaClient(jars, 'jdbc');
      const lines = await relayed(server, async (link) => {
        const urls = [
          `${plainJdbcUrl(link)}&${usual}&useSSL=true`,
          `${jdbcUrl('mysql', link)}&useServerPrepStmts=true`,
        ];
        assert.deepEqual(await outputOf(client, ...urls), ['张三', '张三']);
      });
      const flush = ['FLUSH PRIVILEGES'];
      assert.deepEqual(sent(lines), [["SELECT '张三' AS name"], flush, ['SELECT ? AS name', '张三'], flush]);
    });
  }

  for (const [name, build, address] of [
    ['go-sql-driver', goClient, goDsn],
    ['PyMySQL', () => pythonClient('cryptography==46.0.3'), (link: ClientLink) => connectionUrl('mysql', link)],
  ] as const) {
    it(`carries the RSA login of ${name}`, async () => {
      const client = await build();
      await direct('FLUSH PRIVILEGES');
      assert.equal(sent(await relayed(server, (link) => outputOf(client, address(link)))).length, 8);
    });
  }

  it('carries the RSA login of mysql2', async () => {
    await direct('FLUSH PRIVILEGES');
    const query = (client: mysql.Connection) => client.query('DO 1');
    await assert.rejects(withMysql2(server, query), { code: 'PUBLIC_KEY_RETRIEVAL_NOT_ALLOWED' });
    assert.deepEqual(sent(await withMysql2(server, query, { allowPublicKeyRetrieval: true })), [['DO 1']]);
  });

  it('separates any number of query attributes from a statement and its parameters', async () => {
    const samples = ['trace', 1.5, null, new Date(0), true, '长'.repeat(300), Buffer.of(0, 0xfb)];
    const expected: unknown[][] = [];
    const lines = await withMysql2(server, async (client) => {
      for (let count = 0; count <= 32; count++) {
        const attributes = Object.fromEntries(
          Array.from({ length: count }, (_, i) => [`a${i}`, samples[(i + count) % samples.length]]),
        );
        await client.query({ sql: 'DO 1', attributes });
        await client.execute({ sql: 'DO 2', attributes });
        assert.deepEqual((await client.execute({ sql: 'SELECT ? a, ? b', attributes }, [null, 'x']))[0], [
          { a: null, b: 'x' },
        ]);
        expected.push(['DO 1'], ['DO 2'], ['SELECT ? a, ? b', null, 'x']);
      }
    });
    assert.deepEqual(sent(lines), expected);
  });

  it('records JSON as text', async () => {
    assert.match(
      String(await withMysql2(server, (client) => client.query('SELECT JSON_ARRAY(1, 2) AS j'))),
      /\[1, 2\]/,
    );
  });

  for (const fatal of ['1053', '1927'] as const) {
    it(`interrupts a statement, and rolls back when it injects error ${fatal}`, async () => {
      const link = await Link.open('A>mysql', () => node.endpoint);
      const injector = errorInjectorFor({ kind: 'mysql', version: '8.4' });
      link.interceptor = injector;
      const lines = await withMysql2({ ...server, port: link.port }, async (client) => {
        const insert = () => client.execute({ sql: 'INSERT INTO items (id) VALUES (?)', attributes: { a: 1 } }, [1]);
        await client.query('BEGIN');
        injector.start({ error: '1317' }, () => {});
        await assert.rejects(insert(), { errno: 1317 });
        await insert();
        injector.start({ error: fatal }, () => {});
        await assert.rejects(client.query('COMMIT'), { errno: Number(fatal) });
      }).finally(() => link.close());
      assert.match(String(lines.at(-1)), new RegExp(`^info .*\\(${fatal}\\)$`));
      assert.deepEqual(await direct('SELECT * FROM items FOR UPDATE'), []);
    });
  }

  it('rolls back the statement after a lock wait timeout, and the transaction after a deadlock', async () => {
    const link = await Link.open('A>mysql', () => node.endpoint);
    const injector = errorInjectorFor({ kind: 'mysql', version: '8.4' });
    link.interceptor = injector;
    await withMysql2({ ...server, port: link.port }, (client) => assertLockErrors(client, injector)).finally(() =>
      link.close(),
    );
  });

  it("applies a lab's skipped time to clocks and defaults", () =>
    traced(async (tracer) => {
      const { query } = await connect(server, tracer, 'db');
      await query('CREATE TABLE own (id int, at timestamp DEFAULT CURRENT_TIMESTAMP)');
      await query('INSERT INTO own (id) VALUES (1)');
      skippedTime.jumps.push({ at: 0, total: 12.5 * 3600e3 });
      await query('INSERT INTO own (id) VALUES (2)');
      const { rows } = await query(
        'WITH o AS (SELECT * FROM own) SELECT TIMESTAMPDIFF(HOUR, at, NOW()) AS age FROM o ORDER BY id',
      );
      assert.deepEqual(rows, [{ age: 12 }, { age: 0 }]);
    }).finally(() => skippedTime.jumps.splice(0)));
});
