/** Tests how the Inspector reports the MariaDB or MySQL traffic of a real driver in a real sandbox. */
import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { Redis } from 'ioredis';
import mysql from 'mysql2/promise';
import { root } from '../../../scripts/setup/project-paths.ts';
import { waitTrees } from '../../../src/common/inspector/wait-graph.ts';
import type { Snapshot, TransactionRecord } from '../../../src/common/protocol/inspector/records.ts';
import { changeOf } from '../../../src/common/protocol/inspector/state.ts';
import { type TestSandbox, testSandbox, untilSnapshot } from '../../support/inspector/sandbox.ts';
import { sqlKind } from '../../support/servers/mysql-kind.ts';

describe(`${sqlKind} transactions in the Inspector`, () => {
  let sandbox: TestSandbox;
  let a: mysql.Connection;
  let b: mysql.Connection;
  let began: number;

  const until = (predicate: (snapshot: Snapshot) => unknown) => untilSnapshot(sandbox, predicate);
  const update = (row = 1) => `UPDATE stock SET n = n + 1 WHERE id = ${row}`;
  const sqlOf = (record: TransactionRecord | undefined) => record?.statements.map(({ sql }) => sql);
  const isBlocked = ({ transactions }: Snapshot) => transactions.some(({ state }) => state === 'blocked');

  async function run(client: mysql.Connection, ...statements: string[]): Promise<void> {
    for (const statement of statements) await client.query(statement);
  }

  function events() {
    sandbox.inspector.flush();
    return sandbox.inspector.history().events.filter(({ time }) => time >= began);
  }

  /** Returns how each transaction that ran `statement` ended. */
  function endingsOf(statement: string): string[] {
    const last = new Map<string, TransactionRecord>();
    return events().flatMap((event) => {
      if (event.type !== 'state' || changeOf(event)?.type !== 'transaction') return [];
      if (event.value !== null) last.set(event.key, JSON.parse(event.value));
      return event.value === null && sqlOf(last.get(event.key))?.includes(statement) ? [event.cause] : [];
    });
  }

  function warnings(): string[] {
    sandbox.inspector.flush();
    return sandbox.inspector.snapshot().warnings.flatMap(({ name, time }) => (time >= began ? [name] : []));
  }

  before(async function () {
    this.timeout(180_000);
    sandbox = await testSandbox(['redis', sqlKind]);
    a = await mysql.createConnection(sandbox.url(sqlKind));
    b = await mysql.createConnection(sandbox.url(sqlKind));
    await run(a, 'CREATE TABLE stock (id int PRIMARY KEY, n int)', 'INSERT INTO stock VALUES (1, 0), (2, 0)');
  });
  beforeEach(() => {
    began = sandbox.inspector.now();
  });
  afterEach(() => until(({ transactions }) => transactions.length === 0));
  after(async () => {
    await Promise.all([a?.end(), b?.end()]);
    await sandbox?.close();
  });

  it('keeps a transaction open across an empty sample, an error and a savepoint', async () => {
    await run(a, 'BEGIN');
    await sandbox.refresh();
    await assert.rejects(a.query('SELEC'));
    await run(a, 'SAVEPOINT s', update(), 'ROLLBACK TO s');
    const { transactions } = await until((each) => sqlOf(each.transactions[0])?.includes('ROLLBACK TO s'));
    await run(a, 'COMMIT');
    assert.deepEqual(sqlOf(transactions[0]), ['BEGIN', 'SELEC', 'SAVEPOINT s', update(), 'ROLLBACK TO s']);
    assert.deepEqual(endingsOf(update()), ['committed']);
  });

  it('follows transactions without autocommit, and implicit commits', async () => {
    await run(a, 'SET autocommit = 0', update(), 'ROLLBACK', update(), 'SET autocommit = 1');
    await run(a, 'BEGIN', update(), 'BEGIN', update(), 'ROLLBACK');
    assert.deepEqual(endingsOf(update()), ['rolled-back', 'committed', 'committed', 'rolled-back']);
  });

  it('shows a prepared branch with its statements as the blocker, until it is committed', async () => {
    const xid = "0x6f726465722d31, 'stock'";
    const statements = [`XA START ${xid}`, update(), `XA END ${xid}`, `XA PREPARE ${xid}`];
    await run(a, ...statements);
    const blocked = b.execute('UPDATE stock SET n = ?', [0]);
    const { transactions } = await until((each) => each.transactions.some(({ blockedBy }) => blockedBy.length > 0));
    await Promise.all([run(a, `XA COMMIT ${xid}`), blocked]);
    const [branch, waiter] = ['prepared', 'blocked'].map((state) => transactions.find((one) => one.state === state));
    assert.deepEqual([transactions.length, branch?.gid, sqlOf(branch)], [2, 'order-1,stock', statements]);
    assert.deepEqual([sqlOf(waiter), waiter?.blockedBy[0]?.transaction], [['UPDATE stock SET n = ?'], branch?.id]);
    assert.deepEqual(endingsOf(update()), ['prepared', 'committed']);
  });

  it('shows the transaction that a failed first statement leaves open', async () => {
    const duplicate = 'INSERT INTO stock VALUES (1, 0)';
    await run(a, 'SET autocommit = 0');
    await assert.rejects(a.query(duplicate));
    const blocked = run(b, update());
    const [root] = waitTrees(await until(isBlocked));
    await Promise.all([run(a, 'ROLLBACK', 'SET autocommit = 1'), blocked]);
    assert.partialDeepStrictEqual(root?.party.actor, {
      state: 'idle-in-transaction',
      statements: [{ sql: duplicate }],
    });
  });

  it('blames only the reader whose statements name the table, which on MariaDB is an inference', async () => {
    const other = await mysql.createConnection(sandbox.url(sqlKind));
    await run(other, 'CREATE TABLE prices SELECT 1 AS id', 'BEGIN', 'SELECT * FROM prices LOCK IN SHARE MODE');
    await run(a, 'BEGIN', 'SELECT * FROM stock LOCK IN SHARE MODE');
    const blocked = run(b, update());
    const roots = waitTrees(await until(isBlocked));
    await Promise.all([run(a, 'COMMIT'), blocked, other.end()]);
    assert.deepEqual(
      roots.map(({ party, inferred }) => [party.actor.session, inferred]),
      [[String(a.threadId), sqlKind === 'mariadb']],
    );
  });

  it('reports a deadlock that the server resolves', async () => {
    await run(a, 'BEGIN', update(1));
    await run(b, 'BEGIN', update(2));
    const blocked = run(a, update(2));
    await Promise.allSettled([blocked, until(isBlocked).then(() => run(b, update(1)))]);
    await Promise.all([run(a, 'COMMIT'), run(b, 'COMMIT')]);
    assert.deepEqual(warnings(), ['deadlock']);
    assert.deepEqual(endingsOf(update()).sort(), ['committed', 'rolled-back']);
  });

  it('reports released-before-commit', async () => {
    const redis = new Redis(sandbox.url('redis'));
    const release = "if redis.call('get', KEYS[1]) == ARGV[1] then return redis.call('del', KEYS[1]) end return 0";
    try {
      await redis.set('lock:stock', 'token-1', 'PX', 120_000, 'NX');
      await run(a, 'BEGIN', 'DELETE FROM stock WHERE id = 3');
      await redis.eval(release, 1, 'lock:stock', 'token-1');
      await run(a, 'COMMIT');
    } finally {
      redis.disconnect();
    }
    assert.deepEqual(warnings(), ['released-before-commit']);
  });

  it('shows the source lines of mysql2, its pool and Knex', async () => {
    const file = join(root, 'test', 'fixtures', 'source-lines', 'mysql2.mjs');
    const env = { ...process.env, ...sandbox.environment(process.env) };
    await promisify(execFile)(process.execPath, [file], { env });
    const markerIn = (text: string) => /@[a-z-]+/.exec(text)?.[0];
    const found = events().flatMap((event) => {
      const marker = event.type === 'invoke' && markerIn(JSON.stringify(event.value));
      return marker ? [[marker, event.line] as const] : [];
    });
    const expected = readFileSync(file, 'utf8')
      .split('\n')
      .flatMap((text, index) => (markerIn(text) ? [[markerIn(text), { file, line: index + 1 }] as const] : []));
    assert.deepEqual(new Map(found), new Map(expected));
  });
});
