/** Tests the sandbox proxy with real clients and real servers. */
import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { once } from 'node:events';
import { promisify } from 'node:util';
import { Redis } from 'ioredis';
import mysql from 'mysql2/promise';
import pg from 'pg';
import type { InspectedKind } from '../../../src/common/protocol/inspector/records.ts';
import { limits } from '../../../src/inspector/proxy/decoding-budget.ts';
import { connectionUrl } from '../../../src/servers/core/connection-url.ts';
import type { ServerNode } from '../../../src/servers/runtimes/runtime.ts';
import { converse, dial, type Proxied, resp, roundTrip, useProxies } from '../../support/inspector/recording-proxy.ts';
import { preparationCases } from '../../support/servers/postgres-messages.ts';
import { processesRuntime, startOptions, uniqueId } from '../support/runtimes.ts';

const place = processesRuntime();
let node: ServerNode;
let via: Proxied;
/** The current time on the proxy's fake clock. Tests advance the clock manually. */
let now = 0;

function serve(kind: InspectedKind): void {
  const open = useProxies();
  before(async () => {
    node = await place.runtime.start(uniqueId(kind), kind, startOptions());
  });
  beforeEach(async () => {
    via = await open(kind, node.endpoint, { now: () => now });
  });
  after(() => node.stop());
}

const proxied = (): ServerNode['endpoint'] => ({ ...node.endpoint, port: via.port });
const python = (code: string, address: string): Promise<unknown> =>
  promisify(execFile)('/usr/bin/python3', ['-c', `import sys\n${code}`, address], { timeout: 50_000 });

describe('sandbox proxy: Redis', () => {
  serve('redis');
  let direct: Redis;
  beforeEach(async () => {
    direct = new Redis({ ...node.endpoint });
    await direct.flushall();
  });
  afterEach(() => direct.disconnect());

  const auth = (): string => `AUTH ${node.endpoint.password}\r\n`;
  const encode = (commands: string): string =>
    commands
      .split('; ')
      .map((command) => resp(command.split(' ')))
      .join('');
  const send = (bytes: string, port = via.port): Promise<string> => converse(port, `${auth()}${bytes}QUIT\r\n`);

  for (const [title, bytes, lines] of [
    ['a pipeline', encode('SET k v; PING; LPOP k; GET k'), ['set k v -> "OK"', 'lpop k -> WRONGTYPE', 'get k -> "v"']],
    [
      'MULTI',
      encode('MULTI; PING; INCR n; EXEC'),
      ['multi -> "OK"', 'ping -> "QUEUED"', 'incr n -> "QUEUED"', 'exec -> ["PONG",1]'],
    ],
    ['inline and empty commands', `\r\n*0\r\nSET k "锁 \\x41"\nGET 'k'\r\n`, ['set k 锁 A -> "OK"', 'get k -> "锁 A"']],
    [
      'CLIENT REPLY',
      encode('CLIENT REPLY SKIP; INCR n; INCR n; CLIENT REPLY OFF; INCR n; CLIENT REPLY ON; INCR n'),
      ['incr n -> 2', 'incr n -> 4'],
    ],
    ['a blocking command', encode('BLPOP list 0.01; INCR n'), ['blpop list 0.01 -> null', 'incr n -> 1']],
    [
      'RESET',
      encode('SUBSCRIBE a; RESET; GET k'),
      ['subscribe a -> ["subscribe","a",1]', 'reset -> "RESET"', 'get k -> NOAUTH'],
    ],
  ] as const) {
    it(`returns the same bytes as a direct connection for ${title}`, async () => {
      const expected = await send(bytes, node.endpoint.port);
      await direct.flushall();
      assert.equal(await send(bytes), expected);
      assert.deepEqual([via.sink.lines, via.sink.gaps], [lines, []]);
    });
  }

  for (const version of [2, 3]) {
    it(`reports commands after SUBSCRIBE in RESP${version}`, async () => {
      const received = await send(
        encode(
          `HELLO ${version}; SUBSCRIBE a b; PSUBSCRIBE p*; PING; PUBLISH a hi; UNSUBSCRIBE; UNSUBSCRIBE; PUNSUBSCRIBE; INCR n`,
        ),
      );
      assert.equal(received.includes('\r\nhi\r\n'), version === 3);
      assert.equal(via.sink.lines[2], `publish a hi -> ${version === 3 ? 1 : 'ERR'}`);
      assert.deepEqual(via.sink.lines.slice(4), [
        'unsubscribe -> ["unsubscribe",null,1]',
        'punsubscribe -> ["punsubscribe","p*",0]',
        'incr n -> 1',
      ]);
    });
  }

  it('does not mistake MONITOR output for replies', async () => {
    assert.match(await send(encode('MONITOR; ECHO a; ECHO b')), /"ECHO" "a"/);
    assert.deepEqual(via.sink.lines, ['monitor -> "OK"', 'echo a -> "a"', 'echo b -> "b"']);
  });

  it('follows SELECT through a pipeline', async () => {
    await send(encode('GET k; SELECT 2; GET k; SELECT 9999; GET k'));
    assert.deepEqual(
      via.sink.replies.map(({ database }) => database),
      ['0', '2', '2'],
    );
  });

  it('forwards a large value whole, and reports its start and the options after it', async () => {
    const value = 'x'.repeat(20e6);
    assert.ok(
      (await send(encode(`SET k ${value} NX; GET k`))) === `+OK\r\n+OK\r\n$${value.length}\r\n${value}\r\n+OK\r\n`,
    );
    assert.deepEqual(via.sink.commands[0]?.args, ['k', value.slice(0, 65_536), 'NX']);
  });

  it('never reports the password', async () => {
    const { password = '' } = node.endpoint;
    await send(
      encode(
        `HELLO 3 AUTH default ${password}; CONFIG GET *; ACL SETUSER u ?${password}; MULTI; AUTH ${password}; CONFIG GET requirepass; EXEC`,
      ),
    );
    assert.equal(via.sink.replies.length, 6);
    assert.ok(!JSON.stringify(via.sink).includes(password));
  });

  it('drops the reply to the next real command, once', async () => {
    via.faults.update('app', { dropNextReply: true });
    const socket = dial(via.port);
    await roundTrip(socket, auth());
    assert.equal(await roundTrip(socket, 'PING\r\n'), '+PONG\r\n');
    await assert.rejects(roundTrip(socket, 'INCR n\r\n'), { code: 'ECONNRESET' });
    assert.match(await send('INCR n\r\n'), /:2/);
    assert.deepEqual(via.sink.lines, ['incr n -> 1', 'incr n -> 2']);
  });

  const burst = limits.client.burst + limits.server.burst;

  it('keeps lock commands under load, and recovers when the load falls', async () => {
    await send(
      encode('INCR n').repeat(burst + 50) + encode('SET a 1 PX 60000 nx; SET b 1; DEL b; DEL a; DEL b known-lock'),
    );
    now += 1e9;
    await send(encode('GET n'));
    assert.deepEqual(via.sink.lines.slice(burst), [
      'set a 1 PX 60000 nx -> "OK"',
      'del a -> 1',
      'del b known-lock -> 0',
      `get n -> "${burst + 50}"`,
    ]);
    assert.deepEqual(via.sink.gaps, ['detail']);
  });

  it('reports an overload when lock commands exceed their budget too', async () => {
    await send(encode('SETNX k v').repeat(burst + limits.locks.burst) + encode('SETNX last v'));
    assert.deepEqual([via.sink.gaps, await direct.get('last')], [['overload'], 'v']);
  });
});

describe('sandbox proxy: Postgres', () => {
  serve('postgres');

  const psycopg = (code: string): Promise<unknown> =>
    python(
      `import psycopg\ndb = psycopg.connect(sys.argv[1], autocommit=True, sslmode="prefer")${code}`,
      connectionUrl('postgres', proxied()),
    );
  const outcomes = (): string[] =>
    via.sink.replies.map(({ error, tags, transaction }) => `${error?.code ?? tags} ${transaction}`);

  async function connect(): Promise<pg.Client> {
    const client = new pg.Client(proxied()).on('error', () => {});
    await client.connect();
    return client;
  }

  for (const { title, run, history } of preparationCases) {
    it(title, async () => {
      await run(proxied());
      const recorded = via.sink.replies.flatMap(({ command: { operation, args }, error, value }) => [
        `invoke ${operation} ${JSON.stringify(args)}`,
        error ? `fail ${operation} ${error.message}` : `ok ${operation} ${JSON.stringify(value)}`,
      ]);
      assert.deepEqual(recorded, history);
    });
  }

  it('reports the session, tags and transaction status, but no heartbeat or password', async () => {
    const client = await connect();
    const { rows } = await client.query('SELECT pg_backend_pid()::text AS session, current_database() AS database');
    await client.query('-- ping');
    await client.query(`BEGIN; CREATE ROLE r PASSWORD '${node.endpoint.password}'`);
    await assert.rejects(client.query('SELECT 1 / $1', [0]));
    await client.query('COMMIT');
    assert.partialDeepStrictEqual(via.sink.connections, rows);
    assert.deepEqual(outcomes(), ['SELECT 1 idle', 'BEGIN,CREATE ROLE open', '22012 failed', 'ROLLBACK idle']);
    assert.ok(!JSON.stringify(via.sink).includes(node.endpoint.password ?? ''));
  });

  it('follows a pipeline with an error', async () => {
    await psycopg(`
pg = db.pgconn
pg.enter_pipeline_mode()
for sql in (b"SELECT 1", b"SELECT 1/0", b"SELECT 3"): pg.send_query_params(sql, [])
pg.pipeline_sync()
for _ in range(7): pg.get_result()
pg.exit_pipeline_mode()
db.execute("SELECT 5")`);
    assert.deepEqual(outcomes(), ['SELECT 1 undefined', '22012 undefined', 'skipped idle', 'SELECT 1 idle']);
  });

  it('forwards COPY in both directions, a failed COPY and large values', async () => {
    await psycopg(`
db.execute("CREATE TEMP TABLE t (n int)")
with db.cursor().copy("COPY t FROM STDIN") as copy: copy.write("1\\n" * 5000)
with db.cursor().copy("COPY t TO STDOUT") as copy: assert b"".join(copy) == b"1\\n" * 5000
try:
  with db.cursor().copy("COPY t FROM STDIN") as copy: copy.write("x\\n" * 500000)
except psycopg.DataError: pass
big = "x" * 5000000
assert db.execute("SELECT %s::text, %s", [big, 1]).fetchone() == (big, 1)
assert db.execute(f"SELECT '{big}'", prepare=True).fetchone() == (big,)`);
    assert.deepEqual(outcomes().slice(1), [
      'COPY 5000 idle',
      'COPY 5000 idle',
      '22P02 idle',
      'SELECT 1 idle',
      'SELECT 1 idle',
    ]);
  });

  it('forwards a cancel request', async () => {
    await psycopg(`
db.add_notice_handler(lambda _: db.cancel())
try: db.execute("DO $$ BEGIN RAISE NOTICE 'running'; PERFORM pg_sleep(40); END $$")
except psycopg.errors.QueryCanceled: pass`);
    assert.deepEqual([outcomes(), via.sink.gaps], [['57014 idle'], []]);
  });

  it('forwards the responses to GSS and SSL requests', async () => {
    for (const request of ['0000000804d21630', '0000000804d2162f']) {
      const sockets = [via.port, node.endpoint.port].map((port) => dial(port).setDefaultEncoding('hex'));
      const [actual, expected] = await Promise.all(sockets.map((socket) => roundTrip(socket, request)));
      for (const socket of sockets) socket.destroy();
      assert.equal(actual, expected);
    }
  });

  it("delivers a notification and the server's final error to an idle, delayed client", async () => {
    const [listener, other] = [await connect(), await connect()];
    await listener.query('LISTEN news');
    via.faults.update('app', { delayMs: 20 });
    const [[notification]] = await Promise.all([once(listener, 'notification'), other.query("NOTIFY news, 'hi'")]);
    const [[error]] = await Promise.all([
      once(listener, 'error'),
      other.query('SELECT pg_terminate_backend($1)', [via.sink.connections[0]?.session]),
    ]);
    assert.deepEqual([notification.payload, error.code], ['hi', '57P01']);
  });

  it('drops the reply to a COMMIT that succeeded', async () => {
    const client = await connect();
    await client.query('BEGIN; CREATE TABLE committed AS SELECT 1');
    via.faults.update('app', { dropNextReply: true });
    await assert.rejects(client.query('COMMIT'), { code: 'ECONNRESET' });
    assert.equal(outcomes().at(-1), 'COMMIT idle');
    assert.equal((await (await connect()).query('TABLE committed')).rowCount, 1);
  });
});

describe('sandbox proxy: ZooKeeper', () => {
  serve('zookeeper');

  it('forwards four-letter words', async () => {
    assert.match(await converse(via.port, 'srvr'), /Zookeeper version/);
    assert.deepEqual([via.sink.commands, via.sink.gaps], [[], []]);
  });

  it('reports multi and the end of the session, but no credentials', async () => {
    await python(
      `
from kazoo.client import KazooClient
zk = KazooClient(sys.argv[1], auth_data=[("digest", "user:secret")])
zk.start(40)
t = zk.transaction(); t.create("/a", b"1", ephemeral=True); t.set_data("/a", b"2"); t.check("/a", 1); t.commit()
t = zk.transaction(); t.delete("/a"); t.delete("/missing"); t.commit()
zk.stop()`,
      `127.0.0.1:${via.port}`,
    );
    const [succeeded, failed] = via.sink.replies;
    const session = via.sink.connections[0]?.session ?? '';
    assert.deepEqual(succeeded?.command.args, [
      { operation: 'zookeeper.create', args: ['/a', '1', 'ephemeral'] },
      { operation: 'zookeeper.set', args: ['/a', '2'] },
      { operation: 'zookeeper.check', args: ['/a', 1] },
    ]);
    assert.partialDeepStrictEqual(succeeded?.value, ['/a', { version: 1, ephemeralOwner: session }, null]);
    assert.deepEqual(failed?.error, { code: 'NoNode', message: 'NoNode: /missing' });
    assert.deepEqual(via.sink.lines.slice(2), ['close -> null']);
    assert.equal(via.proxy.sessionPassword(session)?.length, 16);
    assert.doesNotMatch(JSON.stringify(via.sink), /secret|password/i);
  });
});

describe('sandbox proxy: MariaDB', () => {
  serve('mariadb');

  it('reports the thread ID and statements, and can drop a reply', async () => {
    const { host, port, user, password } = proxied();
    const client = await mysql.createConnection({ host, port, user, password });
    client.on('error', () => {});
    const [rows] = await client.query('SELECT CONNECTION_ID() AS id');
    assert.deepEqual(rows, [{ id: Number(via.sink.connections[0]?.session) }]);
    via.faults.update('app', { dropNextReply: true });
    await client.ping();
    await assert.rejects(client.query('SELECT 1'), { code: 'ECONNRESET' });
    const statements = via.sink.commands.map(({ args }) => args);
    assert.deepEqual([statements, via.sink.gaps], [[['SELECT CONNECTION_ID() AS id'], ['SELECT 1']], []]);
  });

  it('forwards a compressed connection without decoding it', async () => {
    const client = await mysql.createConnection({ uri: connectionUrl('mariadb', proxied()), compress: true });
    assert.deepEqual((await client.query('SELECT 1 AS n'))[0], [{ n: 1 }]);
    await client.end();
    assert.deepEqual([via.sink.commands, via.sink.gaps], [[], ['unreadable']]);
  });

  it('redacts passwords in account statements and in their errors', async () => {
    const client = await mysql.createConnection(connectionUrl('mariadb', proxied()));
    await client.query("CREATE USER ann IDENTIFIED BY 'hunter2'");
    await client.query("SET PASSWORD FOR ann = PASSWORD('hunter2')");
    await client.execute('SELECT LENGTH(PASSWORD(?)) AS n', ['hunter2']);
    await assert.rejects(client.query("GRANT ALL ON *.* TO ann IDENTIFIED 'hunter2'"), /hunter2/);
    await client.end();
    assert.equal(via.sink.lines[0], 'query CREATE USER ann IDENTIFIED (redacted) -> {"rowCount":0,"rows":[]}');
    assert.equal(via.sink.replies.length, 4);
    assert.doesNotMatch(JSON.stringify(via.sink), new RegExp(`hunter2|${node.endpoint.password}`));
  });
});
