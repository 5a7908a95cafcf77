/**
 * Tests how the Inspector reports transactions, advisory locks and related warnings. The tests run two real programs in
 * a real sandbox.
 */
import assert from 'node:assert/strict';
import { randomUUID } from 'node:crypto';
import { setTimeout as delay } from 'node:timers/promises';
import mysql from 'mysql2/promise';
import { waitTrees } from '../../../src/common/inspector/wait-graph.ts';
import type { Snapshot } from '../../../src/common/protocol/inspector/records.ts';
import { changeOf } from '../../../src/common/protocol/inspector/state.ts';
import { attach } from '../../../src/inspector/attach.ts';
import { remoteClient } from '../../support/inspector/remote-client.ts';
import { type TestSandbox, testSandbox, untilSnapshot } from '../../support/inspector/sandbox.ts';

type Client = ReturnType<typeof remoteClient>;

describe('transactions in the Inspector', () => {
  let sandbox: TestSandbox;
  let a: Client;
  let b: Client;
  let began: number;
  let table: string;
  let tables = 0;

  const until = (predicate: (snapshot: Snapshot) => unknown) => untilSnapshot(sandbox, predicate);
  const idOf = ({ pid }: Client) => sandbox.inspector.snapshot().clients.find((each) => each.pid === pid)?.id;
  const update = (row = 1) => `UPDATE ${table} SET n = n + 1 WHERE id = ${row}`;
  const recent = ({ warnings }: Snapshot) => warnings.filter(({ time }) => time >= began);
  const isBlocked = ({ transactions }: Snapshot) => transactions.some(({ state }) => state === 'blocked');

  async function warning(name: string) {
    const find = (snapshot: Snapshot) => recent(snapshot).find((each) => each.name === name);
    return find(await until(find)) ?? assert.fail();
  }

  async function assertNoWarning() {
    await sandbox.refresh();
    assert.deepEqual(recent(sandbox.inspector.snapshot()), []);
  }

  async function acquire(client: Client, key = `lock:${table}`) {
    const token = randomUUID();
    for (let attempt = 0; !(await client.redis('set', key, token, 'NX', 'PX', 120_000)); attempt++) {
      assert.ok(attempt < 1000);
      await delay(50);
    }
    const script = "if redis.call('get', KEYS[1]) == ARGV[1] then return redis.call('del', KEYS[1]) end return 0";
    return () => client.redis('eval', script, 1, key, token);
  }

  function changes(type: string) {
    sandbox.inspector.flush();
    const { events } = sandbox.inspector.history();
    return events.flatMap((event) =>
      event.type === 'state' && event.time >= began && changeOf(event)?.type === type ? event : [],
    );
  }

  before(async function () {
    this.timeout(180_000);
    sandbox = await testSandbox(['redis', 'postgres', 'mariadb']);
    const environment = { REDIS_URL: sandbox.url('redis'), DATABASE_URL: sandbox.url('postgres') };
    [a, b] = [remoteClient(environment), remoteClient(environment)];
    await b.sql('SELECT 1');
  });

  beforeEach(async () => {
    table = `stock${++tables}`;
    await a.sql(`CREATE TABLE ${table} (id int PRIMARY KEY, n int); INSERT INTO ${table} VALUES (1, 0), (2, 0)`);
    began = sandbox.inspector.now();
  });

  afterEach(() => until(({ locks, transactions }) => locks.length + transactions.length === 0));

  after(async () => {
    await Promise.all([a?.stop(), b?.stop()]);
    await sandbox?.close();
  });

  it('records a short transaction with its statements, across a savepoint', async () => {
    const statements = ['BEGIN', 'SAVEPOINT s', update(), 'ROLLBACK TO s', 'COMMIT'];
    for (const statement of statements) await a.sql(statement);
    const [last, end] = changes('transaction').slice(-2);
    assert.equal(end?.cause, 'committed');
    assert.deepEqual(
      JSON.parse(last?.value ?? '').statements.map(({ sql }: { sql: string }) => sql),
      statements,
    );
  });

  it('reports idle-blocker and the blocked statement, also in attach mode', async () => {
    await a.sql(`BEGIN; ${update()}`);
    const blocked = b.sql(update());
    const [root] = waitTrees(await until(isBlocked));
    assert.deepEqual([root?.party.actor.client, root?.children[0]?.party.actor.client], [idOf(a), idOf(b)]);
    assert.equal(root?.children[0]?.edge?.inferred, false);
    const { subject, evidence } = await warning('idle-blocker');
    assert.equal(subject, idOf(a));
    assert.equal(evidence.at(-1)?.detail, update());

    const patterns = { lockKeys: [], ignoreKeys: [] };
    const attached = await attach({
      urls: [sandbox.url('postgres')],
      patterns,
      signal: new AbortController().signal,
      once: true,
    });
    await attached.refresh();
    const { transactions, warnings } = attached.inspector.snapshot();
    await attached.close();
    assert.deepEqual(transactions.map(({ state }) => state).sort(), ['blocked', 'idle-in-transaction']);
    assert.deepEqual(
      warnings.map(({ name }) => name),
      ['idle-blocker'],
    );
    await Promise.all([a.sql('COMMIT'), blocked]);
  });

  it('does not warn about an idle transaction that blocks no other session, or about an active blocker', async () => {
    await b.sql(`BEGIN; ${update(2)}`);
    await a.sql('SELECT pg_sleep(2.3)');
    await a.sql(`BEGIN; ${update()}`);
    await Promise.all([a.sql('SELECT pg_sleep(2.3); COMMIT'), b.sql(`${update()}; COMMIT`)]);
    await assertNoWarning();
  });

  it('reports prepared-in-doubt for Postgres and MariaDB XA', async () => {
    const xa = await mysql.createConnection(sandbox.url('mariadb'));
    const branch = ["XA START 'xa-1'", 'INSERT INTO t VALUES (1)', "XA END 'xa-1'", "XA PREPARE 'xa-1'"];
    for (const statement of ['CREATE TABLE t (id int PRIMARY KEY)', ...branch]) await xa.query(statement);
    await a.sql(`BEGIN; ${update()}; PREPARE TRANSACTION 'order-9'`);
    const blocked = b.sql(update());
    const snapshot = await until((each) => isBlocked(each) && recent(each).length === 2);
    await Promise.all([a.sql("COMMIT PREPARED 'order-9'"), blocked, xa.query("XA COMMIT 'xa-1'")]);
    await xa.end();
    assert.deepEqual(
      recent(snapshot)
        .map(({ name, subject }) => `${name} ${subject}`)
        .sort(),
      ['prepared-in-doubt order-9', 'prepared-in-doubt xa-1'],
    );
    assert.partialDeepStrictEqual(waitTrees(snapshot)[0]?.party.actor, {
      gid: 'order-9',
      client: idOf(a),
      tables: [table],
    });
  });

  it('does not warn about a prepared transaction that is committed', async () => {
    await a.sql(`BEGIN; ${update()}; PREPARE TRANSACTION 'order-10'`);
    await b.sql("COMMIT PREPARED 'order-10'");
    assert.equal(changes('transaction').findLast(({ key }) => key.endsWith('order-10'))?.cause, 'committed');
    await assertNoWarning();
  });

  it('reports a deadlock inside Postgres once', async () => {
    await Promise.all([a.sql(`BEGIN; ${update(1)}`), b.sql(`BEGIN; ${update(2)}`)]);
    await Promise.allSettled([a.sql(update(2)), b.sql(update(1))]);
    await Promise.all([a.sql('ROLLBACK'), b.sql('ROLLBACK')]);
    await sandbox.refresh();
    assert.deepEqual(
      recent(sandbox.inspector.snapshot()).map(({ name }) => name),
      ['deadlock'],
    );
  });

  it('reports a deadlock across Redis and Postgres', async () => {
    const release = await acquire(a);
    await b.sql(`BEGIN; ${update()}`);
    const [blocked, acquired] = [a.sql(update()), acquire(b)];
    const { inferred, evidence, message } = await warning('deadlock');
    await Promise.all([b.sql('ROLLBACK'), blocked]);
    await release();
    await (await acquired)();
    assert.deepEqual([inferred, evidence.length], [true, 4]);
    assert.match(message.en, /Postgres and Redis/);
  });

  it('does not warn when contending programs lock, update, commit and release in order', async () => {
    const work = async (client: Client) => {
      for (let round = 0; round < 15; round++) {
        const release = await acquire(client);
        for (const statement of ['BEGIN', update(), 'COMMIT']) await client.sql(statement);
        await release();
      }
    };
    await Promise.all([work(a), work(a), work(b)]);
    await assertNoWarning();
  });

  it('reports released-before-commit, with the next holder as evidence', async () => {
    const release = await acquire(a);
    await a.sql(`BEGIN; ${update()}`);
    await release();
    const releaseNext = await acquire(b);
    await a.sql('COMMIT');
    await releaseNext();
    const { subject, evidence } = await warning('released-before-commit');
    assert.equal(subject, `lock:${table}`);
    assert.ok(evidence.some(({ text }) => text.en.startsWith(`${idOf(b)} acquired`)));
  });

  it('reports released-before-commit when the write is deferred until after the release', async () => {
    await a.sql('BEGIN');
    const release = await acquire(a);
    await a.sql(`SELECT n FROM ${table}`);
    await release();
    await a.sql(`${update()}; COMMIT`);
    assert.equal((await warning('released-before-commit')).subject, `lock:${table}`);
  });

  it('reports released-before-commit for a session advisory lock, but not for a transaction lock', async () => {
    for (const statement of ['BEGIN', 'SELECT pg_advisory_xact_lock(5)', update(), 'COMMIT']) await a.sql(statement);
    await assertNoWarning();
    for (const statement of ['BEGIN', 'SELECT pg_advisory_lock(5)', update(), 'SELECT pg_advisory_unlock(5)', 'COMMIT'])
      await a.sql(statement);
    assert.equal((await warning('released-before-commit')).inferred, false);
  });

  it('accepts an early release before a rollback, a read-only commit or an unrelated transaction', async () => {
    const releaseBetween = async (statement: string, end: string) => {
      const release = await acquire(a);
      await a.sql('BEGIN');
      await a.sql(statement);
      await release();
      await a.sql(end);
    };
    await releaseBetween(update(), 'ROLLBACK');
    await releaseBetween(`SELECT n FROM ${table}`, 'COMMIT');
    for (const statement of ['BEGIN', update(2), 'COMMIT']) await a.sql(statement);
    await releaseBetween(update(), 'COMMIT');
    await assertNoWarning();
  });

  it('shows the holder and waiter of an advisory lock with a computed key', async () => {
    await a.sql('SELECT pg_advisory_lock(hashtext($1))', 'job');
    await b.sql('SELECT pg_try_advisory_lock(hashtext($1))', 'job');
    assert.ok(changes('lock').every(({ value }) => value === null || JSON.parse(value).holders[0].client === idOf(a)));
    const waiting = b.sql('SELECT pg_advisory_xact_lock(hashtext($1))', 'job');
    const { locks } = await until((each) => each.locks.some(({ waiters }) => waiters.length > 0));
    await Promise.all([a.sql('SELECT pg_advisory_unlock(hashtext($1))', 'job'), waiting]);
    const clients = locks.map(({ holders, waiters }) =>
      [holders, waiters].map((list) => list.map(({ client }) => client)),
    );
    assert.deepEqual(clients, [[[idOf(a)], [idOf(b)]]]);
  });

  it('records an advisory lock that is held for a single statement', async () => {
    await a.sql('SELECT pg_try_advisory_xact_lock($1, $2)', 3, -4);
    const last = changes('lock').slice(-2);
    assert.deepEqual(
      last.map(({ key, cause }) => [key.split('/').at(-1), cause]),
      [
        ['3,-4', 'acquired'],
        ['3,-4', 'released'],
      ],
    );
  });
});
