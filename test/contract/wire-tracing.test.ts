/** A program's traffic to a real server must produce the same history as the commands of a built-in client. */
import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { promisify } from 'node:util';
import { Redis } from 'ioredis';
import pg from 'pg';
import { createClient } from 'redis';
import type { ClientLink } from '../../src/common/protocol/client-messages.ts';
import type { ServerKind } from '../../src/common/servers/server-kinds.ts';
import type { Tracer } from '../../src/servers/instrumentation/tracer.ts';
import { addresses } from '../../src/servers/postgres/connector/wire.ts';
import { connectPostgres } from '../../src/servers/postgres/connector.ts';
import type { ServerNode } from '../../src/servers/runtimes/runtime.ts';
import { connectZooKeeper } from '../../src/servers/zookeeper/connector.ts';
import { preparationCases } from '../support/servers/postgres-messages.ts';
import { relayed, traced } from '../support/servers/wire-relay.ts';
import { processesRuntime, startOptions, uniqueId } from './support/runtimes.ts';

const testRuntime = processesRuntime();
let server: ClientLink;

function serve(kind: ServerKind): void {
  let node: ServerNode;
  before(async () => {
    node = await testRuntime.runtime.start(uniqueId(kind), kind, startOptions());
    server = { ...node.endpoint, kind, sessionTimeout: 10_000 };
  });
  after(() => node.stop());
}

/** Runs a built-in client through a relay. Returns the client's own trace and the trace decoded from its traffic. */
async function traceBothWays(
  use: (link: ClientLink, tracer: Tracer) => Promise<unknown>,
): Promise<[string[], string[]]> {
  let clientTrace: string[] = [];
  const wireTrace = await relayed(server, async (link) => {
    clientTrace = await traced((tracer) => use(link, tracer));
  });
  return [clientTrace, wireTrace];
}

describe('Postgres wire tracing', () => {
  serve('postgres');

  /** Runs Python code with a psycopg connection named `db`. */
  const python = (lines: string): Promise<string[]> =>
    relayed(server, (link) => {
      const code = `import sys, psycopg\ndb = psycopg.connect(sys.argv[1], autocommit=True, sslmode="prefer")\n${lines}`;
      return promisify(execFile)('/usr/bin/python3', ['-c', code, addresses(link, 'A').URL ?? '']);
    });

  it('matches the built-in client’s trace, including a commit that fails at Sync', async () => {
    const [clientTrace, wireTrace] = await traceBothWays(async (link, tracer) => {
      const { query } = await connectPostgres(link, tracer, 'postgres');
      await query('CREATE TEMP TABLE t (n int, name text UNIQUE INITIALLY DEFERRED)');
      await query('INSERT INTO t VALUES (1, $1), (2, $2)', ['张三', null]);
      await assert.rejects(query('INSERT INTO t VALUES (3, $1)', ['张三']), /duplicate/);
      await query('BEGIN; SELECT * FROM t ORDER BY n; COMMIT');
      await assert.rejects(query('SELEC'), /syntax/);
    });
    assert.equal(clientTrace.length, 10);
    assert.deepEqual(wireTrace, clientTrace);
  });

  it('records the SQL of a previously prepared statement, and decodes binary values', async () => {
    const wireTrace = await python(
      'for n in (7, 2**40, 8): db.execute("SELECT %b AS n", [n], prepare=True, binary=True)',
    );
    assert.deepEqual(
      wireTrace.filter((line) => line.startsWith('invoke')),
      ['7', '"1099511627776"', '8'].map((n) => `invoke postgres.query ["SELECT $1 AS n",${n}]`),
    );
    assert.equal(wireTrace.at(-1), 'ok postgres.query {"rowCount":1,"rows":["{\\"n\\":8}"]}');
  });

  it('records each statement in a pipeline, except those that the server skips', async () => {
    const wireTrace = await python(`
pg = db.pgconn
pg.enter_pipeline_mode()
for sql in (b"SELECT 1", b"SELECT 1/0", b"SELECT 3", b"SELECT 4"): pg.send_query_params(sql, [])
pg.pipeline_sync()
for _ in range(9): pg.get_result()
pg.exit_pipeline_mode()
db.execute("SELECT 5")`);
    assert.deepEqual(
      wireTrace.map((line) => line.replace(/ postgres.query| \{.*/g, '')),
      ['invoke ["SELECT 1"]', 'ok', 'invoke ["SELECT 1/0"]', 'fail division by zero', 'invoke ["SELECT 5"]', 'ok'],
    );
  });

  it('forwards COPY data', async () => {
    const wireTrace = await python(`
db.execute("CREATE TEMP TABLE t (n int)")
with db.cursor().copy("COPY t FROM STDIN") as copy: copy.write("1\\n2\\n")
db.execute("DELETE FROM t")`);
    assert.equal(wireTrace.at(-1), 'ok postgres.query {"rowCount":2,"rows":[]}');
    assert.equal(wireTrace[3], 'ok postgres.query {"rowCount":2,"rows":[]}');
  });

  for (const { title, run, history } of preparationCases) {
    it(title, async () => assert.deepEqual(await relayed(server, run), history));
  }

  it("delivers the server's final error", async () => {
    const wireTrace = await relayed(server, async (link) => {
      const client = new pg.Client(link).on('error', () => {});
      await client.connect();
      await assert.rejects(client.query('SELECT pg_terminate_backend(pg_backend_pid())'), { code: '57P01' });
    });
    assert.equal(wireTrace.at(-1), 'info postgres.query terminating connection due to administrator command (57P01)');
  });
});

describe('ZooKeeper wire tracing', () => {
  serve('zookeeper');

  it('matches the built-in client’s trace, including watches', async () => {
    const [clientTrace, wireTrace] = await traceBothWays(async (link, tracer) => {
      const zookeeper = await connectZooKeeper(link, tracer, 'zookeeper');
      const gone = Promise.withResolvers();
      await zookeeper.exists('/queue');
      await assert.rejects(zookeeper.get('/queue'), /NoNode/);
      await zookeeper.create('/queue', '', 'persistent');
      const node = await zookeeper.create('/queue/lock-', 'A', 'ephemeral-sequential');
      await zookeeper.set(node, '张三', 0);
      await zookeeper.children('/queue');
      await zookeeper.get(node, gone.resolve);
      await Promise.all([zookeeper.delete(node), gone.promise]);
      await zookeeper.close();
    });
    assert.equal(clientTrace.length, 17);
    // Ignore the built-in client's heartbeats, which query the root node.
    const own = wireTrace.filter((line, i) => ![line, wireTrace[i - 1]].includes('invoke zookeeper.exists ["/"]'));
    assert.deepEqual(own.sort(), clientTrace.sort());
  });
});

describe('Redis wire tracing', () => {
  serve('redis');

  it('records commands after SUBSCRIBE, and delivers messages during a blocking command', async () => {
    const wireTrace = await relayed(server, async ({ host, port, password }) => {
      const client = await createClient({ socket: { host, port }, password, RESP: 3 }).connect();
      const other = new Redis({ host: server.host, port: server.port, password });
      await client.subscribe(['a', 'b'], () => void other.lpush('list', 'x'));
      await Promise.all([client.blPop('list', 0), other.publish('a', 'now')]);
      await Promise.all([client.close(), other.quit()]);
    });
    assert.deepEqual(wireTrace.slice(2), ['invoke redis.blpop ["list","0"]', 'ok redis.blpop ["list","x"]']);
  });

  for (const protocol of [2, 3] as const) {
    it(`delivers messages to a RESP${protocol} subscriber`, async () => {
      const wireTrace = await relayed(server, async ({ host, port, password }) => {
        const connect = (): Redis => new Redis({ host, port, password, protocol });
        const [waiter, holder] = [connect(), connect()];
        const received = new Promise((resolve) => waiter.once('message', (_, message) => resolve(message)));
        await waiter.subscribe('free');
        await holder.publish('free', 'now');
        assert.equal(await received, 'now');
        await Promise.all([waiter.quit(), holder.quit()]);
      });
      assert.equal(wireTrace[1], 'ok redis.subscribe ["subscribe","free",1]');
    });
  }
});
