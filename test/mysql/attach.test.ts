/** Tests attach mode on MySQL, and on a MariaDB that lists its metadata locks, with exactly the documented privileges. */
import assert from 'node:assert/strict';
import mysql from 'mysql2/promise';
import { median } from '../../scripts/bench/statistics.ts';
import { waitTrees } from '../../src/common/inspector/wait-graph.ts';
import type { Snapshot } from '../../src/common/protocol/inspector/records.ts';
import { rowsOf, withMariaDb } from '../../src/servers/mariadb/connection.ts';
import {
  assertConnects,
  assertRefused,
  inspectOnce,
  limitation,
  reader,
  readerPassword,
  startOwnServer,
  whileAttached,
} from '../support/inspector/attached-server.ts';
import { startHotRow } from '../support/inspector/hot-row.ts';
import { eventually, withServer } from '../support/inspector/lock-scenes.ts';
import { untilSnapshot } from '../support/inspector/sandbox.ts';

const grants = ['PROCESS ON *.*', 'SELECT ON performance_schema.*'];
const servers = {
  mysql: [['--loose-xa-detach-on-prepare=ON'], [...grants, 'XA_RECOVER_ADMIN ON *.*']],
  mariadb: [['--performance-schema-instrument=wait/lock/metadata/sql/mdl=ON'], grants],
} as const;

const update = 'UPDATE stock SET n = n + 1 WHERE id = 1';
const read = 'SELECT * FROM stock';

/** Lists each wait's table, index and scope, and the scopes of the locks that block it. */
const waitsOf = ({ transactions }: Snapshot): string[] =>
  transactions.flatMap(({ waitingFor: wait, blockedBy }) =>
    wait
      ? [wait.name, wait.lock?.index, wait.lock?.scope, ...blockedBy.map(({ lock }) => lock?.scope)]
          .filter(Boolean)
          .join(' ')
      : [],
  );

for (const kind of ['mysql', 'mariadb'] as const) {
  describe(`the locks of an attached ${kind} server`, function () {
    this.timeout(180_000);
    const { run, block, url, server, outline } = withServer(kind, ...servers[kind]);
    const wait = async (name: string, sql: string): Promise<Snapshot> => block(await run(name, 'DO 0'), sql);
    const isMySql = kind === 'mysql';

    before(() =>
      server().admin.query(`CREATE TABLE orders (id int PRIMARY KEY, day int, KEY by_day (day));
        INSERT INTO orders VALUES (10, 10), (20, 20), (30, 30);
        CREATE TABLE items (parent int, FOREIGN KEY (parent) REFERENCES orders (id));
        SET GLOBAL log_output = 'TABLE', GLOBAL general_log = ON`),
    );

    it('are all visible under either URL scheme', async () => {
      for (const scheme of ['mysql', 'mariadb']) {
        const [found] = (await inspectOnce(url().replace('mysql', scheme))).servers;
        const codes = isMySql ? ['sampling'] : ['latest-statement', 'sampling'];
        assert.deepEqual([found.id, found.kind, found.limitations.map(({ code }) => code)], [kind, kind, codes]);
      }
    });

    it('include gap, next-key, record and foreign key locks with their index', async () => {
      await run('holder', 'BEGIN; SELECT * FROM orders WHERE day = 20 FOR UPDATE');
      await wait('a', 'INSERT INTO orders VALUES (15, 15)');
      await wait('b', 'INSERT INTO orders VALUES (25, 25)');
      const snapshot = await wait('c', 'INSERT INTO items VALUES (20)');
      assert.deepEqual(outline(snapshot), ['holder(a,b,c)']);
      assert.deepEqual(waitsOf(snapshot), [
        'orders by_day insert-intention next-key',
        'orders by_day insert-intention gap',
        'orders PRIMARY record record',
      ]);
      assert.deepEqual(
        snapshot.transactions[0].holds?.map(({ scope }) => scope),
        ['next-key', 'gap', 'record'],
      );
    });

    it('put a reader of a row behind the first queued writer', async () => {
      const shared = `${read} WHERE id = 1 LOCK IN SHARE MODE`;
      await run('reader', `BEGIN; DELETE FROM items; ${shared}`);
      await wait('first', update);
      await wait('second', update);
      const snapshot = await wait('late', shared);
      assert.deepEqual(outline(snapshot), ['reader(first(late),second)']);
      assert.deepEqual(waitsOf(snapshot), Array(3).fill('stock PRIMARY record record'));
    });

    it('put a query behind a schema change, and the change behind only the conflicting transaction', async () => {
      await run('other', 'BEGIN; SELECT * FROM orders');
      await run('reader', `BEGIN; ${read}`);
      await wait('alter', 'ALTER TABLE stock ADD note text');
      await wait('index', 'CREATE INDEX by_n ON stock (n)');
      assert.deepEqual(outline(await wait('query', read)), ['reader(alter(index,query))']);
    });

    for (const [statement, expected] of [
      ['LOCK TABLES stock WRITE', 'stock metadata table'],
      ['LOCK TABLES stock READ', 'stock metadata table'],
      ['FLUSH TABLES WITH READ LOCK', 'global read lock global global'],
    ]) {
      it(`include ${statement} outside a transaction`, async () => {
        if (statement.includes('READ')) await run('reader', `BEGIN; ${read}`);
        await run('holder', statement);
        const snapshot = await wait('writer', update);
        const tree = !isMySql && statement.endsWith('READ') ? '~holder(~writer)' : 'holder(writer)';
        assert.deepEqual([outline(snapshot), waitsOf(snapshot)], [[tree], [expected]]);
      });
    }

    it('name the long query that a flush waits for', async () => {
      (await run('slow', 'DO 0')).query('SELECT SLEEP(600) FROM stock').catch(() => {});
      await eventually(async () =>
        assert.ok((await server().admin.query('SHOW PROCESSLIST')).some(({ State }) => State === 'User sleep')),
      );
      await wait('flush', 'FLUSH TABLES stock');
      assert.deepEqual(outline(await wait('query', read)), [isMySql ? 'slow(flush,query)' : 'slow(flush(query))']);
    });

    it('include named locks, without a waiter that has given up', async () => {
      await run('holder', `DO GET_LOCK('任务', 0), GET_LOCK('任务', 0), GET_LOCK('quiet', 0)`);
      await run('impatient', `DO GET_LOCK('任务', 1)`);
      const snapshot = await wait('waiter', `DO GET_LOCK(CONCAT('任', '务'), 600)`);
      assert.deepEqual(outline(snapshot), ['holder(waiter)']);
      assert.deepEqual(snapshot.locks.map(({ name, holders }) => `${name} ${holders.length}`).sort(), [
        'quiet 1',
        '任务 1',
      ]);
    });

    for (const setting of isMySql ? ['SET xa_detach_on_prepare = ON', 'SET xa_detach_on_prepare = OFF'] : ['DO 0']) {
      it(`name a prepared branch after ${setting}`, async () => {
        const branch = await run('session', `${setting}; XA START 'x'; ${update}; XA END 'x'; XA PREPARE 'x'`);
        const snapshot = await wait('writer', update).finally(() => branch.query(`XA ROLLBACK 'x'`));
        assert.deepEqual(outline(snapshot), ['x(writer)']);
      });
    }

    it("name a blocker's program and, on MySQL, its transaction's statements", async () => {
      const client = await mysql.createConnection({ uri: server().url, connectAttributes: { program_name: 'shop' } });
      try {
        for (const sql of ['SET autocommit = 0', 'DELETE FROM items', 'COMMIT', update, read]) await client.query(sql);
        const [blocker] = (await wait('writer', update)).transactions;
        assert.match(String(blocker.client), /^shop /);
        assert.deepEqual(
          blocker.statements.map(({ sql }) => sql),
          isMySql ? [update, read] : [],
        );
      } finally {
        client.destroy();
      }
    });

    it('explain a deadlock that the server has resolved', () =>
      whileAttached(url(), async (session) => {
        const lockGap = 'BEGIN; SELECT * FROM orders WHERE id = 15 FOR UPDATE';
        const both = [await run('a', lockGap), await run('b', lockGap)];
        await Promise.allSettled(both.map((one) => one.query('INSERT INTO orders VALUES (15, 15)')));
        await untilSnapshot(session, ({ warnings }) => warnings.some(({ cause }) => cause === 'gap-lock'));
      }));

    it('are read only by statements that change nothing, according to the general log', async () => {
      await run('holder', `BEGIN; ${update}`);
      await wait('writer', update);
      const log = await server().admin.query(`SELECT DISTINCT argument FROM mysql.general_log
        WHERE user_host LIKE '%[reader]%' AND command_type NOT IN ('Connect', 'Quit')`);
      const allowed = isMySql
        ? /^(SELECT \/\*\+ MAX_EXECUTION_TIME\(3000\) \*\/ |XA RECOVER$|SHOW ENGINE INNODB STATUS$)/
        : /^\/\*M! SET STATEMENT max_statement_time = 3 FOR \*\/ (SELECT |SHOW |XA RECOVER$)/;
      assert.ok(log.some(({ argument }) => String(argument).includes('lock_waits')));
      for (const { argument } of log) {
        assert.match(String(argument).replace(/^\/\* \S+ \*\/ /, ''), allowed);
        assert.doesNotMatch(String(argument), /;|\b(INTO|UPDATE|SHARE|GET_LOCK)\b/i);
      }
    });

    if (!isMySql) return;
    it('are cheap to read while a transaction holds a million row locks', async () => {
      await server().admin.query(`CREATE TABLE big (id int PRIMARY KEY)
        WITH RECURSIVE c (n) AS (SELECT 0 UNION ALL SELECT n + 1 FROM c WHERE n < 999)
        SELECT a.n * 1000 + b.n AS id FROM c a, c b ORDER BY 1`);
      await run('small', `BEGIN; ${update}`);
      await wait('a', update);
      const usual = median(await server().sampleCosts(5));
      await run('large', 'BEGIN; SELECT SUM(id) FROM big FOR UPDATE');
      assert.deepEqual(outline(await wait('b', 'DELETE FROM big WHERE id = 900000')), ['large(b)', 'small(a)']);
      const cost = median(await server().sampleCosts(5));
      assert.ok(cost < 5 * usual, `${cost} ms instead of ${usual} ms`);
    });
  });
}

for (const [title, settings, remedy] of [
  ['with only the PROCESS privilege', [], /GRANT SELECT ON performance_schema\.\* TO 'reader'@'%';/],
  ['without the Performance Schema', ['--performance-schema=OFF'], /performance_schema=ON/],
] as const) {
  describe(`attaching to MySQL ${title}`, function () {
    this.timeout(180_000);
    const { run, block, outline } = withServer('mysql', settings, ['PROCESS ON *.*']);

    it("does not overlook the read-only transactions that InnoDB's status omits", async () => {
      await run('other', 'BEGIN; DELETE FROM stock WHERE id = 2');
      await run('reader', `BEGIN; ${read} WHERE id = 1 FOR SHARE`);
      assert.deepEqual(outline(await block(await run('writer', 'DO 0'), update)), [
        '~other(~writer)',
        '~reader(~writer)',
      ]);
      await block(await run('late', 'BEGIN'), `${read} WHERE id = 2 FOR SHARE`);
    });

    it('still finds the holders of a changed row and a named lock, and says what is missing', async () => {
      await run('holder', `BEGIN; ${update}; DO GET_LOCK('It''s', 0)`);
      await block(await run('writer', 'DO 0'), update);
      const snapshot = await block(await run('named', 'DO 0'), `DO GET_LOCK('It''s', 600)`);
      assert.deepEqual(outline(snapshot), ['holder(named)', 'holder(writer)']);
      for (const code of ['row-locks', 'named-locks']) assert.match(limitation(snapshot, code), remedy);
      assert.match(limitation(snapshot, 'xa-branches'), /XA_RECOVER_ADMIN/);
    });
  });
}

describe('attaching to MySQL', function () {
  this.timeout(240_000);

  it('logs in over TLS, and explains a login without it and an account without privileges', async () => {
    const server = await startOwnServer('mysql', (args, { cert, key }) => [
      ...args,
      '--tls-version=TLSv1.3',
      `--ssl-cert=${cert}`,
      `--ssl-key=${key}`,
    ]);
    try {
      await withMariaDb(server.endpoint, (client) =>
        rowsOf(client, 'CREATE USER reader IDENTIFIED BY ?', [readerPassword]),
      );
      const url = `mysql://${reader}@${server.address}`;
      await assertRefused(`${url}?sslmode=disable`, 'access-denied', /allowPublicKeyRetrieval=true/);
      await assertConnects(url);
      assert.match(limitation(await inspectOnce(url), 'partial-privileges'), /GRANT PROCESS/);
    } finally {
      await server.close();
    }
  });

  it('names the holder of a row with 500 waiters for less than twice the cost of reading the lock tables', async () => {
    const row = await startHotRow('mysql', 500);
    try {
      await (await row.connect()).query('BEGIN; DELETE FROM stock WHERE id = 2');
      const holder = await row.connect();
      await holder.query(`BEGIN; ${read} WHERE id = 1 FOR SHARE`);
      await row.queue(500);
      const roots = waitTrees(await inspectOnce(row.url));
      assert.deepEqual(
        roots.map(({ party, inferred }) => [party.actor.session, inferred]),
        [[holder.id, false]],
      );
      const costs = [median(await row.sampleCosts(3)), median(await row.directCosts(3))];
      assert.ok(costs[0] <= 2 * costs[1], `${costs} ms`);
    } finally {
      await row.close();
    }
  });
});
