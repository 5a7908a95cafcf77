import assert from 'node:assert/strict';
import mysql from 'mysql2/promise';
import { parseServerUrl } from '../../src/common/inspector/server-url.ts';
import { waitTrees } from '../../src/common/inspector/wait-graph.ts';
import { shortQueue } from '../../src/servers/mariadb/sampler/innodb-tables.ts';
import { releaseAll } from '../../src/servers/runtimes/cleanup/sweep.ts';
import { type TestSandbox, testSandbox, untilSnapshot } from '../support/inspector/sandbox.ts';
import { query } from '../support/inspector/sandbox-contract.ts';
import { connectorJ, goClient, javaClient, olderConnectorJ, pythonClient } from '../support/servers/mysql-drivers.ts';
import { goDsn, itemsTable, outputOf, plainJdbcUrl } from './support.ts';

describe('a MySQL sandbox', () => {
  let sandbox: TestSandbox;
  const clients: mysql.Connection[] = [];
  const update = 'UPDATE items SET price = 1 WHERE id = 1';

  async function session(sql: string): Promise<mysql.Connection> {
    const client = await mysql.createConnection({ uri: sandbox.url('mysql'), multipleStatements: true });
    clients.push(client.on('error', () => {}));
    await client.query(sql);
    return client;
  }

  /** Starts a statement that waits, and returns its session. */
  async function waiter(sql: string): Promise<string> {
    const client = await session('BEGIN');
    client.query(sql).catch(() => {});
    return String(client.threadId);
  }

  const untilBlocked = (count: number) =>
    untilSnapshot(
      sandbox,
      ({ transactions }) => transactions.filter(({ state }) => state === 'blocked').length === count,
    );

  before(async () => {
    sandbox = await testSandbox(['mysql']);
  });
  beforeEach(() => session(`${itemsTable}; INSERT INTO items (id) VALUES (1), (2)`));
  afterEach(async () => {
    for (const client of clients.splice(0)) client.destroy();
    await untilSnapshot(sandbox, ({ transactions }) => transactions.length === 0);
  });
  after(async () => {
    await sandbox?.close();
    await releaseAll();
  });

  it('runs real MySQL with utf8mb4', async () => {
    assert.match(String(sandbox.inspector.snapshot().servers[0]?.version), /^\d+\.\d+\.\d+$/);
    assert.deepEqual(sandbox.notices, []);
    assert.match(String(sandbox.variables['SPRING_DATASOURCE_URL']), /^jdbc:mysql:/);
    assert.equal(await query(sandbox, 'mysql', 'SELECT @@collation_database'), 'utf8mb4_0900_ai_ci');
  });

  it('records drivers with default options, even after the password cache is emptied', async () => {
    const { hosts, user, password } = parseServerUrl(sandbox.url('mysql'));
    const endpoint = { ...hosts[0], user, password };
    const recorded = (): number => {
      sandbox.inspector.flush();
      return sandbox.inspector
        .history()
        .events.filter(({ type, value }) => type === 'invoke' && /张三/.test(String(value))).length;
    };
    for (const [i, [client, address]] of [
      [await javaClient(connectorJ, 'jdbc'), plainJdbcUrl(endpoint)],
      [await javaClient(olderConnectorJ['5.1.47'], 'jdbc'), plainJdbcUrl(endpoint)],
      [await pythonClient(), sandbox.url('mysql')],
      [await goClient(), goDsn(endpoint)],
    ].entries()) {
      await session('DELETE FROM items; FLUSH PRIVILEGES');
      assert.equal((await outputOf(client, address))[0], '张三');
      assert.equal(recorded(), i + 1);
    }
  });

  it('names the holder of a short and of a long queue', async () => {
    await session('BEGIN; UPDATE items SET price = 1 WHERE id = 2');
    const holder = await session('BEGIN; SELECT * FROM items WHERE id = 1 FOR UPDATE');
    for (let count = 1; count <= shortQueue + 5; count++) {
      await waiter(update);
      if (count !== 3 && count !== shortQueue + 5) continue;
      const snapshot = await untilBlocked(count);
      assert.deepEqual(
        waitTrees(snapshot).map(({ party, inferred }) => [party.actor.session, inferred]),
        [[String(holder.threadId), false]],
      );
      assert.deepEqual(
        snapshot.transactions.flatMap(({ waitingFor }) => waitingFor ?? []),
        Array(count).fill({
          type: 'row',
          name: 'items',
          lock: { scope: 'record', mode: 'X,REC_NOT_GAP', index: 'PRIMARY' },
        }),
      );
    }
  });

  it('shows waits for a gap, behind a queued writer, for a named lock and for metadata', async () => {
    const reader = await session("DO GET_LOCK('job', 0); BEGIN; SELECT * FROM items FOR SHARE");
    const waiters: string[] = [];
    for (const sql of [
      'INSERT INTO items (id) VALUES (9)',
      update,
      'SELECT * FROM items WHERE id = 1 FOR SHARE',
      "DO GET_LOCK('job', 600)",
      'TRUNCATE items',
    ]) {
      await untilBlocked(waiters.push(await waiter(sql)));
    }
    const { transactions, locks } = await untilBlocked(waiters.length);
    const blockersOf = (id: string) =>
      transactions
        .find((one) => one.session === id)
        ?.blockedBy.map(({ transaction }) => transactions.find((one) => one.id === transaction)?.session);
    const holder = String(reader.threadId);
    assert.deepEqual(waiters.slice(0, 4).map(blockersOf), [[holder], [holder], [waiters[1]], []]);
    assert.deepEqual(new Set(blockersOf(waiters[4])), new Set([holder, ...waiters.slice(0, 3)]));
    assert.partialDeepStrictEqual(locks, [
      { name: 'job', holders: [{ session: holder }], waiters: [{ session: waiters[3] }] },
    ]);
  });

  it('keeps its data and a prepared branch across a restart', async () => {
    await session(`XA START 'x'; ${update}; XA END 'x'; XA PREPARE 'x'`);
    await sandbox.inject({ kind: 'restart', server: 'mysql' });
    await waiter(update);
    assert.equal(waitTrees(await untilBlocked(1))[0]?.party.actor.gid, 'x');
    assert.equal(await query(sandbox, 'mysql', "XA COMMIT 'x'; SELECT SUM(price) FROM items"), '1.00');
  });
});
