/** Tests named locks, failed unlocks and resolved deadlocks with real drivers in a real sandbox. */
import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { join } from 'node:path';
import { promisify } from 'node:util';
import mysql from 'mysql2/promise';
import pg from 'pg';
import { root } from '../../../scripts/setup/project-paths.ts';
import { headline } from '../../../src/common/inspector/headline.ts';
import { waitTrees } from '../../../src/common/inspector/wait-graph.ts';
import type { Snapshot, WarningRecord } from '../../../src/common/protocol/inspector/records.ts';
import { attach } from '../../../src/inspector/attach.ts';
import { itInFullSuite, quickSubset } from '../../support/full-suite.ts';
import { type TestSandbox, testSandbox, untilSnapshot } from '../../support/inspector/sandbox.ts';
import { sqlKind } from '../../support/servers/mysql-kind.ts';

interface Client {
  readonly session: string;
  query(sql: string, ...parameters: (string | number)[]): Promise<unknown>;
  end(): Promise<void>;
}

for (const kind of quickSubset([sqlKind, 'postgres'] as const)) {
  describe(`causes of ${kind} incidents`, () => {
    const isPostgres = kind === 'postgres';
    let sandbox: TestSandbox;
    let a: Client;
    let b: Client;
    let c: Client;
    let earlierCounts: Map<string, number>;
    let tests = 0;

    const until = (predicate: (snapshot: Snapshot) => unknown) => untilSnapshot(sandbox, predicate);
    const update = (row: number) => `UPDATE stock SET n = n + 1 WHERE id = ${row}`;
    const lock = isPostgres ? 'SELECT pg_advisory_lock(hashtext($1))' : 'SELECT GET_LOCK(?, 60)';
    const tryLock = isPostgres ? 'SELECT pg_try_advisory_lock(hashtext($1))' : 'SELECT GET_LOCK(?, 0)';
    const unlock = isPostgres ? 'SELECT pg_advisory_unlock(hashtext($1))' : 'SELECT RELEASE_LOCK(?)';
    const job = () => `Job-${tests}`;

    async function connect(): Promise<Client> {
      if (isPostgres) {
        const client = new pg.Client(sandbox.url(kind));
        await client.connect();
        const { rows } = await client.query('SELECT pg_backend_pid()::text AS id');
        return { session: rows[0].id, query: (sql, ...values) => client.query(sql, values), end: () => client.end() };
      }
      const client = await mysql.createConnection(sandbox.url(kind));
      return {
        session: String(client.threadId),
        query: (sql, ...values) => (values.length > 0 ? client.execute(sql, values) : client.query(sql)),
        end: async () => client.destroy(),
      };
    }

    async function run(client: Client, ...statements: string[]): Promise<void> {
      for (const statement of statements) await client.query(statement);
    }

    async function disconnect(): Promise<void> {
      await Promise.all([a, b, c].map((client) => client.end()));
      await until(
        ({ clients, locks, transactions }) =>
          locks.length + transactions.length === 0 && clients.every(({ connections }) => !connections),
      );
    }

    /** Returns this test's warnings. A slow machine can add `idle-blocker` to any test. */
    async function warnings(): Promise<WarningRecord[]> {
      await sandbox.refresh();
      const all = sandbox.inspector
        .snapshot()
        .warnings.map((one) => ({ ...one, count: one.count - (earlierCounts.get(one.id) ?? 0) }));
      const own = all.filter(({ count, name }) => count > 0 && name !== 'idle-blocker');
      return own;
    }

    const untilBlocked = ({ session }: Client) =>
      until(({ transactions }) => transactions.some((one) => one.session === session && one.state === 'blocked'));

    /** Sends each statement once the previous one is blocked, and returns the only warning. */
    async function deadlock(...steps: [Client, string, ...(string | number)[]][]): Promise<WarningRecord> {
      const running = [];
      for (const [client, ...statement] of steps) {
        running.push(
          client
            .query(...statement)
            .catch(() => {})
            .then(() => client.end()),
        );
        if (running.length < steps.length) await untilBlocked(client);
      }
      await Promise.all(running);
      const found = await warnings();
      assert.deepEqual(
        found.map(({ name, count }) => [name, count]),
        [['deadlock', 1]],
      );
      return found[0] as WarningRecord;
    }

    const takenBy = ({ evidence }: WarningRecord) =>
      evidence.flatMap(({ text, detail }) => (/to take/.test(text.en) ? detail : []));
    const waitsOf = ({ evidence }: WarningRecord) =>
      evidence.flatMap(({ text }) => /(\d+)\)? waited.* session (\d+)/.exec(text.en)?.slice(1).join() ?? []);
    const cycleOf = (...clients: Client[]) =>
      clients.map(({ session }, i) => `${session},${clients[(i + 1) % clients.length]?.session}`);

    before(async function () {
      this.timeout(180_000);
      sandbox = await testSandbox([kind]);
      const client = await connect();
      await run(
        client,
        'CREATE TABLE stock (id int PRIMARY KEY, n int)',
        'CREATE TABLE orders (item int, FOREIGN KEY (item) REFERENCES stock (id))',
        'INSERT INTO stock VALUES (1, 0), (2, 0), (3, 0), (4, 0)',
      );
      await client.end();
    });
    beforeEach(async () => {
      tests++;
      [a, b, c] = await Promise.all([connect(), connect(), connect()]);
      earlierCounts = new Map(sandbox.inspector.snapshot().warnings.map(({ id, count }) => [id, count]));
    });
    afterEach(disconnect);
    after(() => sandbox?.close());

    it('shows a reentrant holder and its waiter, and reports an unlock on another connection', async () => {
      for (const sql of [lock, lock]) await a.query(sql, job());
      await c.query(unlock, job());
      const waiting = b.query(lock, job());
      const { locks } = await until((each) => each.locks[0]?.waiters.length);
      await a.query(isPostgres ? 'DISCARD ALL' : 'DO RELEASE_ALL_LOCKS()');
      await waiting;
      assert.equal(locks.length, 1);
      assert.partialDeepStrictEqual(locks[0], {
        expiry: 'session',
        holders: [{ session: a.session, count: 2 }],
        waiters: [{ session: b.session, inferred: false }],
      });
      assert.partialDeepStrictEqual(await warnings(), [
        { name: 'unlock-failed', evidence: [{ detail: lock }, { detail: unlock }] },
      ]);
    });

    if (isPostgres)
      itInFullSuite('reports an unlock in an aborted transaction, unless it is retried', async () => {
        for (const client of [a, b]) {
          await client.query(lock, job());
          await assert.rejects(run(client, 'BEGIN', 'SELECT 1 / 0'));
          await assert.rejects(client.query(unlock, job()));
          await client.query('ROLLBACK');
          if (client === a) await a.query(unlock, job());
        }
        await until((each) => each.warnings.some(({ message }) => message.en.includes(`session ${b.session} still`)));
        assert.partialDeepStrictEqual(await warnings(), [{ name: 'unlock-failed', count: 1 }]);
      });

    itInFullSuite('shows a session that polls as an inferred waiter', async () => {
      for (const client of [a, c, b, b]) await sandbox.refresh().then(() => client.query(tryLock, job()));
      const { locks } = await until((each) => each.locks[0]?.waiters.length);
      assert.deepEqual(
        locks[0]?.waiters.map(({ session, inferred }) => [session, inferred]),
        [[b.session, true]],
      );
    });

    for (const [title, script, count] of [
      ['an unlock after a failed attempt', 'a+ b+ b- c+ c-', 0],
      ['a double unlock', 'a+ a- a- a+ a- b+ a- b-', 0],
      ['an unlock of a lock that nobody took', 'a-', 0],
      ['an unlock on a connection that another task used for a failed attempt', 'a+ b+ c+ b-', 1],
      ['an unlock on the connection of an earlier round', 'a+ a- b+ a-', 1],
    ] as const) {
      itInFullSuite(`${count ? 'reports' : 'accepts'} ${title}`, async () => {
        for (const [name, sign] of script.split(' '))
          await { a, b, c }[name as 'a'].query(sign === '+' ? tryLock : unlock, job());
        await disconnect();
        assert.equal((await warnings()).length, count);
      });
    }

    itInFullSuite('reports an unlock after the locking connection has closed', async () => {
      await a.query(lock, job());
      await a.end();
      await until(({ locks }) => locks.length === 0);
      await b.query(unlock, job());
      assert.match((await warnings())[0]?.message.en ?? '', /already been closed/);
    });

    itInFullSuite('finds the locking statements of long transactions, and ignores a bystander', async () => {
      await run(a, 'BEGIN', update(1), update(3), ...Array(250).fill('SELECT * FROM stock'));
      await run(b, 'BEGIN', update(4), update(2));
      const found = await deadlock(
        [c, update(3)],
        [a, `UPDATE stock SET n = 0 WHERE id = ${isPostgres ? '$1' : '?'}`, 2],
        [b, update(1)],
      );
      assert.deepEqual([takenBy(found), waitsOf(found)], [[update(1), update(2)], cycleOf(a, b)]);
      assert.match(found.message.en, /different orders/);
      assert.match(found.advice?.en ?? '', /sorting the keys/);
    });

    itInFullSuite('shows a cycle of three transactions', async () => {
      for (const [i, client] of [a, b, c].entries()) await run(client, 'BEGIN', update(i + 1));
      const found = await deadlock([a, update(2)], [b, update(3)], [c, update(1)]);
      assert.deepEqual([takenBy(found), waitsOf(found)], [[1, 2, 3].map(update), cycleOf(a, b, c)]);
    });

    itInFullSuite('explains an upgrade after a foreign key check', async () => {
      const [insert, select] = ['INSERT INTO orders VALUES (1)', 'SELECT * FROM stock WHERE id = 1 FOR UPDATE'];
      for (const client of [a, b]) await run(client, 'BEGIN', insert);
      const found = await deadlock([a, select], [b, select]);
      assert.deepEqual(takenBy(found), [insert, insert]);
      assert.match(found.message.en, /stock.* foreign key/);
    });

    itInFullSuite('shows an autocommit statement in a cycle', async () => {
      await run(a, 'BEGIN', update(2));
      const found = await deadlock([b, 'SELECT * FROM stock ORDER BY id FOR UPDATE'], [a, update(1)]);
      assert.deepEqual([takenBy(found), waitsOf(found)], [[update(2)], cycleOf(b, a)]);
    });

    itInFullSuite('advises locking the rows in order if one statement locks several', async () => {
      await run(a, 'BEGIN', update(2));
      const { advice } = await deadlock([b, 'UPDATE stock SET n = 0 WHERE id < 3'], [a, update(1)]);
      assert.match(advice?.en ?? '', /before the UPDATE.* ORDER BY id FOR UPDATE/);
      assert.equal(advice?.en.includes('FORCE INDEX'), !isPostgres);
    });

    /** Runs a program with source lines, and returns once it has exited. */
    const runProgram = (mode: string) =>
      promisify(execFile)(
        process.execPath,
        [join(root, 'test', 'fixtures', 'source-lines', 'session-lock.mjs'), mode],
        {
          env: { ...process.env, ...sandbox.environment(process.env), SERVER_URL: sandbox.url(kind) },
        },
      );

    it('reports two requests that acquire one lock on a pooled session', async () => {
      await runProgram('share');
      const found = await warnings();
      assert.deepEqual(
        found.map(({ name, count, line }) => [name, count, line?.line]),
        [['shared-session', 1, 10]],
      );
    });

    if (isPostgres)
      itInFullSuite("gives no all-clear while a dead program's statement keeps its lock", async () => {
        await runProgram('die');
        const { locks } = await until((each) => headline({ ...each, warnings: [] }).kind === 'orphaned');
        await a.query('SELECT pg_terminate_backend($1)', locks[0]?.holders[0]?.session ?? '');
      });

    itInFullSuite('shows a deadlock between session-level locks', async () => {
      await a.query(lock, 'x');
      await b.query(lock, 'y');
      const found = await deadlock([a, lock, 'y'], [b, lock, 'x']);
      assert.deepEqual([takenBy(found), waitsOf(found)], [[lock, lock], cycleOf(a, b)]);
    });

    if (isPostgres) return;

    it('shows the lines of a gap deadlock in a program that exits at once, and its age in attach mode', async () => {
      const file = join(root, 'test', 'fixtures', 'source-lines', 'gap-deadlock.mjs');
      await promisify(execFile)(process.execPath, [file], {
        env: { ...process.env, ...sandbox.environment(process.env) },
      });
      const [found, another] = await warnings();
      assert.deepEqual([found?.cause, found?.count, another], ['gap-lock', 1, undefined]);
      assert.deepEqual(found?.evidence.flatMap(({ line }) => line?.line ?? []).sort(), [5, 6, 7, 8]);
      assert.match(found?.evidence[0]?.text.en ?? '', /\(X.*PRIMARY/);

      const patterns = { lockKeys: [], ignoreKeys: [] };
      const attached = await attach({
        urls: [sandbox.url(kind)],
        patterns,
        signal: new AbortController().signal,
        once: true,
      });
      await attached.refresh();
      const { warnings: past } = attached.inspector.snapshot();
      await attached.close();
      assert.partialDeepStrictEqual(past, [{ cause: 'gap-lock', count: 1, ongoing: false }]);
      assert.match(past[0]?.message.en ?? '', /before the inspection/);
    });

    itInFullSuite('explains an upgrade after a duplicate-key error', async () => {
      const insert = 'INSERT INTO stock (id) VALUES (1)';
      for (const client of [a, b]) await assert.rejects(run(client, 'BEGIN', insert));
      const found = await deadlock([a, update(1)], [b, update(1)]);
      assert.deepEqual(takenBy(found), [insert, insert]);
      assert.match(found.message.en, /upgraded/);
    });

    itInFullSuite('explains a deadlock with a schema change', async () => {
      await run(a, 'BEGIN', 'SELECT * FROM orders');
      const found = await deadlock([b, 'ALTER TABLE orders ADD note text'], [a, 'DELETE FROM orders']);
      assert.deepEqual([takenBy(found), waitsOf(found)], [['SELECT * FROM orders'], cycleOf(b, a)]);
    });

    itInFullSuite('counts every deadlock of a burst, and never mixes up two pairs of sessions', async () => {
      const d = await connect();
      const burst = async (x: Client, y: Client, row: number) => {
        for (let round = 0; round < 30; round++) {
          await Promise.all([run(x, 'BEGIN', update(row)), run(y, 'BEGIN', update(row + 1))]);
          await Promise.allSettled([run(x, update(row + 1), 'COMMIT'), run(y, update(row), 'COMMIT')]);
        }
      };
      await Promise.all([burst(a, b, 1), burst(c, d, 3)]);
      await d.end();
      const [found, another] = await warnings();
      assert.deepEqual([found?.count, another], [60, undefined]);
      assert.ok(
        [cycleOf(a, b), cycleOf(c, d)].some((cycle) => String(cycle.sort()) === String(found && waitsOf(found).sort())),
      );
    });

    for (const statement of ['LOCK TABLES stock WRITE', 'LOCK TABLES stock READ', 'FLUSH TABLES WITH READ LOCK']) {
      itInFullSuite(`shows ${statement} as a blocker`, async () => {
        await run(a, statement, 'SELECT 1');
        const blocked = b.query(update(1));
        const [tree] = waitTrees(await untilBlocked(b));
        await Promise.all([a.query('UNLOCK TABLES'), blocked]);
        assert.partialDeepStrictEqual(tree?.party.actor, { session: a.session, statements: [{ sql: statement }] });
      });
    }
  });
}
