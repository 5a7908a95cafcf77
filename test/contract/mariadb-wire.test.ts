/** Decodes the traffic of real drivers to a real MariaDB or MySQL server, in the lab relay and the sandbox proxy. */
import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { Readable } from 'node:stream';
import { promisify } from 'node:util';
import mysql from 'mysql2/promise';
import type { ClientLink } from '../../src/common/protocol/client-messages.ts';
import { rowsOf, withMariaDb } from '../../src/servers/mariadb/connection.ts';
import { maxPayload } from '../../src/servers/mariadb/connector/packets.ts';
import { addresses, recorded } from '../../src/servers/mariadb/connector/wire.ts';
import { connect } from '../../src/servers/mariadb/connector.ts';
import { itInFullSuite } from '../support/full-suite.ts';
import { type OwnServer, startOwnServer } from '../support/inspector/attached-server.ts';
import { type RecordingSink, useProxies } from '../support/inspector/recording-proxy.ts';
import { connectorJ, goClient, javaClient, mariaDbConnectorJ, pythonClient } from '../support/servers/mysql-drivers.ts';
import { sqlKind } from '../support/servers/mysql-kind.ts';
import { relayed, traced } from '../support/servers/wire-relay.ts';

const item = { id: -7, name: '张三', price: '12.50', added: '2024-02-29 01:02:03', note: null };
const invoke = (...args: unknown[]): string => `invoke mariadb.query ${JSON.stringify(args)}`;
const ok = (rowCount: number, ...rows: object[]): string =>
  `ok mariadb.query ${JSON.stringify({ rowCount, rows: rows.map((row) => JSON.stringify(row)) })}`;
const outcomes = (trace: readonly string[]): string[] => trace.filter((line) => !line.startsWith('invoke'));
const urlOf = (link: ClientLink, suffix = 'URL'): string => addresses(link, 'A')[suffix] ?? '';

describe(`${sqlKind} wire tracing`, function () {
  this.timeout(300_000);
  const openProxy = useProxies();
  let node: OwnServer;
  let server: ClientLink;
  /** What the sandbox proxy saw during the last call to `trace`. */
  let sink: RecordingSink;

  const direct = (sql: string) => withMariaDb(node.endpoint, (client) => rowsOf(client, sql));

  before(async () => {
    // The server offers TLS, as MySQL and MariaDB 11.4 do by default.
    node = await startOwnServer(sqlKind, (args, { cert, key }) => [
      ...args,
      `--ssl-cert=${cert}`,
      `--ssl-key=${key}`,
      '--tls-version=TLSv1.2,TLSv1.3',
      '--local-infile',
      '--max-allowed-packet=64M',
    ]);
    server = { ...node.endpoint, kind: sqlKind };
  });
  beforeEach(() =>
    direct(`DROP TABLE IF EXISTS items;
      CREATE TABLE items (id int PRIMARY KEY, name varchar(20), price decimal(6, 2), added datetime,
      note text)`),
  );
  after(() => node?.close());

  /** Sends a program's traffic through a sandbox proxy and a lab relay, and returns the relay's trace. */
  async function trace(use: (link: ClientLink) => Promise<unknown>): Promise<string[]> {
    const lines = await relayed(server, async (link) => {
      const proxy = await openProxy(sqlKind, link);
      sink = proxy.sink;
      await use({ ...link, port: proxy.port });
    });
    assert.deepEqual(sink.gaps, []);
    assert.equal(sink.replies.length, sink.commands.length);
    assert.equal(sink.commands.filter((command) => recorded?.(command)).length, outcomes(lines).length);
    assert.doesNotMatch(JSON.stringify([lines, sink]), new RegExp(String(server.password)));
    return lines;
  }

  function withMysql2(use: (client: mysql.Connection) => Promise<unknown>, options: mysql.ConnectionOptions = {}) {
    return trace(async (link) => {
      const client = await mysql.createConnection({ uri: urlOf(link), dateStrings: true, ...options });
      client.on('error', () => {});
      await use(client).finally(() => client.destroy());
    });
  }

  describe('drivers', () => {
    /** Checks the trace of the script that every driver runs. Text statements contain their parameters. */
    function assertScript(lines: readonly string[], encoding: 'text' | 'prepared'): void {
      const xa = (verb: string): string[] => [invoke(`XA ${verb} 'order-1','stock'`), ok(0)];
      const select = (limit: number): string[] => [
        encoding === 'text'
          ? invoke(`SELECT * FROM items WHERE id < ${limit}`)
          : invoke('SELECT * FROM items WHERE id < ?', limit),
        ok(1, item),
      ];
      // Drivers differ in how they write literals, and JDBC drivers add a format ID to an XID.
      const normalized = lines.map((line) =>
        line
          .replace(/'12\.50'/, '12.50')
          .replace('null)', 'NULL)')
          .replace(/'stock',0x0?1 ?/, "'stock'"),
      );
      assert.deepEqual(normalized, [
        ...xa('START'),
        encoding === 'text'
          ? invoke("INSERT INTO items VALUES (-7, '张三', 12.50, '2024-02-29 01:02:03', NULL)")
          : invoke('INSERT INTO items VALUES (?, ?, ?, ?, ?)', ...Object.values(item)),
        ok(1),
        ...['END', 'PREPARE', 'COMMIT'].flatMap(xa),
        ...[0, 1].flatMap(select),
        invoke('SELECT * FROM missing'),
        "fail mariadb.query Table 'lab.missing' doesn't exist",
      ]);
      const branch = sink.replies.filter(({ command }) => /^(XA|INSERT)/.test(String(command.args[0])));
      assert.deepEqual(
        branch.map(({ tags = [], transaction }) => `${tags} ${transaction}`),
        ['BEGIN open', ' open', ' open', 'XA PREPARE idle', 'XA COMMIT idle'],
      );
    }

    const run = ([program = '', ...args]: readonly string[], argumentsFor: (link: ClientLink) => string[]) =>
      trace(async (link) => {
        const { stdout } = await promisify(execFile)(program, [...args, ...argumentsFor(link)], { timeout: 120_000 });
        assert.deepEqual(stdout.trim().split(/\s+/), ['张三', '张三', '1146']);
      });

    for (const encoding of ['text', 'prepared'] as const) {
      const isPrepared = encoding === 'prepared';

      it(`decodes ${encoding} statements of mysql2`, async () => {
        const lines = await withMysql2(async (client) => {
          const send = (sql: string, values: (string | number | null)[]) =>
            isPrepared ? client.execute(sql, values) : client.query(sql, values);
          await client.query("XA START 'order-1','stock'");
          await send('INSERT INTO items VALUES (?, ?, ?, ?, ?)', Object.values(item));
          for (const verb of ['END', 'PREPARE', 'COMMIT']) await client.query(`XA ${verb} 'order-1','stock'`);
          for (const limit of [0, 1]) await send('SELECT * FROM items WHERE id < ?', [limit]);
          await assert.rejects(send('SELECT * FROM missing', []), { errno: 1146 });
        });
        assertScript(lines, encoding);
      });

      it(`decodes ${encoding} statements of Connector/J`, async () => {
        const lines = await run(await javaClient(connectorJ), (link) => [
          'com.mysql.cj.jdbc.MysqlXADataSource',
          `${urlOf(link, 'JDBC_URL')}&useServerPrepStmts=${isPrepared}`,
        ]);
        assertScript(lines, encoding);
      });

      itInFullSuite(`decodes ${encoding} statements of MariaDB Connector/J, with extended capabilities`, async () => {
        const lines = await run(await javaClient(mariaDbConnectorJ), (link) => [
          'org.mariadb.jdbc.MariaDbDataSource',
          `${urlOf(link, 'JDBC_URL').replace('mysql', 'mariadb')}&useServerPrepStmts=${isPrepared}`,
        ]);
        assertScript(lines, encoding);
      });

      (sqlKind === 'mysql' ? it : itInFullSuite)(`decodes ${encoding} statements of go-sql-driver`, async () => {
        const lines = await run(await goClient(), ({ user, password, host, port, database }) => [
          `${user}:${password}@tcp(${host}:${port})/${database}?interpolateParams=${!isPrepared}`,
        ]);
        assertScript(lines, encoding);
      });
    }

    it('decodes statements of PyMySQL', async () => {
      assertScript(await run(await pythonClient(), (link) => [urlOf(link)]), 'text');
    });

    itInFullSuite('decodes the cursors and streamed parameters of Connector/J', async () => {
      const lines = await run(await javaClient(connectorJ), (link) => [
        'com.mysql.cj.jdbc.MysqlXADataSource',
        `${urlOf(link, 'JDBC_URL')}&useCursorFetch=true&defaultFetchSize=10`,
      ]);
      assert.equal(lines[2], invoke('INSERT INTO items VALUES (?, ?, ?, ?, ?)', ...Object.values(item)));
      const select = invoke('SELECT * FROM items WHERE id < ?', 0);
      assert.deepEqual(lines.slice(10, 14), [select, ok(0), invoke('FETCH'), ok(1, item)]);
    });
  });

  it('records the same outcomes as the built-in client, in both encodings', async () => {
    await direct(`CREATE TABLE kinds (a tinyint, b smallint unsigned, c mediumint, d bigint, e year, f float,
      g double, h date, i time(3), j datetime(6), k timestamp NULL, l varbinary(4), m enum('x'), n bit(4), o char(2));
      INSERT INTO kinds VALUES (-1, 65535, -70000, -5000000000, 2024, 0.1, -2.5e30, '2024-02-29', '-30:02:03.25',
      '2024-02-29 00:00:00.000001', '2024-02-29 00:00:00', 0xff00, 'x', 5, 'é');
      INSERT INTO kinds VALUES ();
      CREATE TABLE numbers (seq int PRIMARY KEY);
      INSERT INTO numbers VALUES ${Array.from({ length: 300 }, (_, i) => `(${i + 1})`)}`);
    const statements = [
      'SELECT * FROM kinds',
      'SELECT seq FROM numbers',
      'SELECT 1 FROM kinds WHERE FALSE',
      'UPDATE kinds SET a = a',
      'SELEC',
      'SELECT seq, (SELECT s.seq FROM numbers s WHERE s.seq <= t.seq) FROM numbers t',
    ];
    const expected = await traced(async (tracer) => {
      const database = await connect(server, tracer, 'mariadb');
      for (const sql of statements) await database.query(sql).catch(() => {});
    });
    assert.equal(expected.filter((line) => line.startsWith('ok')).length, 4);
    for (const method of ['query', 'execute'] as const) {
      const lines = await withMysql2(async (client) => {
        for (const sql of statements) await client[method]({ sql }).catch(() => {});
      });
      assert.deepEqual(lines, expected);
    }
  });

  it('decodes multiple results and follows the transaction through them', async () => {
    await direct('CREATE PROCEDURE two() BEGIN SELECT 1 AS a; SELECT 2 AS b; END');
    const lines = await withMysql2(
      async (client) => {
        await client.execute('CALL two()');
        await client.query('BEGIN; INSERT INTO items (id) VALUES (1), (2); BEGIN');
        await assert.rejects(client.query('SELECT 1; SELEC'));
        await client.query('CREATE TABLE other (n int)');
        await client.query('SET autocommit = 0; DELETE FROM items');
        await client.reset();
      },
      { multipleStatements: true },
    );
    assert.deepEqual(outcomes(lines).slice(0, 2), [ok(2, { a: 1 }, { b: 2 }), ok(2)]);
    assert.deepEqual(
      sink.replies.map(({ tags = [], transaction }) => `${tags} ${transaction}`),
      [' idle', 'BEGIN,COMMIT,BEGIN open', ' open', 'COMMIT idle', 'BEGIN open', 'ROLLBACK idle'],
    );
  });

  it('identifies the client to the server, also after a reset and a change of user', async () => {
    const sql = 'SELECT @distributed_lab_client AS name, LEFT(info, 7) AS tag FROM information_schema.processlist';
    const lines = await withMysql2(async (client) => {
      const identify = () => client.execute(`${sql} WHERE id = CONNECTION_ID()`);
      await identify();
      await client.reset();
      await identify();
      await client.changeUser({ user: server.user, password: server.password });
      await identify();
    });
    assert.deepEqual(outcomes(lines), Array(3).fill(ok(1, { name: 'A', tag: '/* A */' })));
  });

  it('accepts a request that starts with the TLS handshake byte', async () => {
    const lines = await withMysql2((client) => client.query('SELECT 1 AS n'.padEnd(21)));
    assert.deepEqual(outcomes(lines), [ok(1, { n: 1 })]);
  });

  it('offers neither TLS nor compression', async () => {
    const lines = await withMysql2((client) => client.query('SELECT 1 AS n'), { compress: true });
    assert.deepEqual(outcomes(lines), [ok(1, { n: 1 })]);
    await assert.rejects(
      withMysql2(async () => {}, { ssl: {} }),
      { code: 'HANDSHAKE_NO_SSL_SUPPORT' },
    );
  });

  it('starts a server that has a certificate without TLS', async () => {
    // A certificate turns TLS on, which is the default from MariaDB 11.4.
    const own = await startOwnServer(sqlKind, (args, { cert, key }) =>
      args.toSpliced(1, 0, `--ssl-cert=${cert}`, `--ssl-key=${key}`),
    );
    const uri = urlOf({ ...own.endpoint, kind: sqlKind });
    const attempt = mysql.createConnection({ uri, ssl: { rejectUnauthorized: false } }).then((client) => client.end());
    await assert.rejects(attempt, { code: 'HANDSHAKE_NO_SSL_SUPPORT' }).finally(() => own.close());
  });

  it('forwards a TLS connection through the sandbox proxy without decoding it', async () => {
    const proxy = await openProxy(sqlKind, server);
    const uri = urlOf({ ...server, port: proxy.port });
    const client = await mysql.createConnection({ uri, ssl: { rejectUnauthorized: false } });
    assert.deepEqual((await client.query('SELECT 1 AS n'))[0], [{ n: 1 }]);
    await client.end();
    assert.deepEqual([proxy.sink.commands, new Set(proxy.sink.gaps)], [[], new Set(['unreadable'])]);
  });

  it('forwards a local file whose sequence numbers wrap around', async () => {
    // Each row is a packet that starts with the same byte as a query.
    const rows = Array.from({ length: 300 }, (_, id) => Buffer.from(`\x03\t${id}\n`));
    const sql = "LOAD DATA LOCAL INFILE 'items' INTO TABLE items (name, id)";
    const lines = await withMysql2(async (client) => {
      await client.query({ sql, infileStreamFactory: () => Readable.from(rows) });
      await client.query('SELECT DISTINCT name FROM items');
    });
    assert.deepEqual(outcomes(lines), [ok(300), ok(1, { name: '\x03' })]);
  });

  itInFullSuite('decodes requests and rows that span several packets', async () => {
    const value = 'x'.repeat(maxPayload + 10);
    const lines = await withMysql2(async (client) => {
      assert.deepEqual((await client.execute('SELECT ? AS v, 1 AS n', [value]))[0], [{ v: value, n: 1 }]);
      // The command byte and this statement exactly fill a packet, so an empty packet follows.
      await client.query('SELECT 2 AS n'.padEnd(maxPayload - 1));
      await client.query('SELECT 3 AS n');
    });
    assert.equal(lines[0], invoke('SELECT ? AS v, 1 AS n', `${value.slice(0, 500)}…`));
    assert.match(lines[1] ?? '', /^ok .*"rowCount":1,.*xxx…/);
    assert.deepEqual(outcomes(lines).slice(1), [ok(1, { n: 2 }), ok(1, { n: 3 })]);
  });

  it('lists XIDs in the syntax of a statement, as MariaDB does', async () => {
    const sql = "XA RECOVER FORMAT='SQL'";
    for (const xid of ["'order-1','stock'", "'order-1'", "'a','b',7", `X'${'ff'.repeat(64)}',X'${'27'.repeat(64)}'`]) {
      await withMysql2(async (client) => {
        for (const step of [
          `XA START ${xid}`,
          'INSERT INTO items (id) VALUES (1)',
          `XA END ${xid}`,
          `XA PREPARE ${xid}`,
        ])
          await client.query(step);
        const [rows] = await client.query(sql);
        await traced(async (tracer) => rows.push(...(await (await connect(server, tracer, 'db')).query(sql)).rows));
        await client.query(`XA ROLLBACK ${xid}`);
        assert.deepEqual(
          rows.map(({ data }) => data),
          [xid, xid],
        );
      });
    }
  });

  // MySQL answers this statement as an interrupted query.
  if (sqlKind === 'mariadb')
    it('records a killed connection as an unknown outcome', async () => {
      const lines = await withMysql2((client) => assert.rejects(client.query('KILL CONNECTION_ID()'), { errno: 1927 }));
      assert.deepEqual(outcomes(lines), ['info mariadb.query Connection was killed (1927)']);
    });
});
