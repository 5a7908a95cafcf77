/** What `sql` steps and resets must do on every SQL server. */
import assert from 'node:assert/strict';
import { readdirSync } from 'node:fs';
import { join } from 'node:path';
import { gzipSync } from 'node:zlib';
import { until } from '../../../src/common/platform/timeouts.ts';
import { variable } from '../app/fixture-service.ts';
import { asService } from '../app/sql-sandbox.ts';
import { itInFullSuite } from '../full-suite.ts';
import { dumpFolder, dumpLoader } from './loader.ts';
import { mySqlCases } from './mysql-cases.ts';
import { postgresCases } from './postgres-cases.ts';

export function describeDumps(kind: 'postgres' | 'mariadb' | 'mysql'): void {
  describe(`SQL files on ${kind}`, function () {
    this.timeout(180_000);
    const loader = dumpLoader(kind);
    const { load, loadFiles, rows, service, assertKept, endpoint, folder, data } = loader;
    const isPostgres = kind === 'postgres';
    (isPostgres ? postgresCases : mySqlCases)(loader);

    for (const file of readdirSync(dumpFolder).filter((name) => name.startsWith(isPostgres ? 'pg-' : 'my-'))) {
      itInFullSuite(`loads ${file}`, async () => {
        await loadFiles([join(dumpFolder, file)]);
        await assertKept(
          `SELECT name, stock FROM product WHERE id = 'book'`,
          [['图书', '10']],
          'UPDATE product SET stock = 0',
        );
      });
    }

    const text = `CREATE TABLE t (v text);\r\nINSERT INTO t VALUES ('图书\r\n昞');\r\nSELECT 1;`;
    for (const [name, content] of Object.entries({
      'UTF-8 with a BOM': `\ufeff${text}`,
      'UTF-16': Buffer.from(`\ufeff${text}`, 'utf16le'),
      // The last character ends with the byte of a backslash.
      GBK: Buffer.from(text.replace('图书', '\xcd\xbc\xca\xe9').replace('昞', '\x95\x5c'), 'latin1'),
      gzip: gzipSync(text),
    })) {
      itInFullSuite(`reads ${name}`, async () => {
        await load([content]);
        assert.deepEqual(await rows('SELECT v FROM t'), [['图书\r\n昞']]);
      });
    }

    const use = (name: string): string => (isPostgres ? `\\c ${name}\n` : `USE ${name};`);
    const create = (name: string): string => `DROP DATABASE IF EXISTS ${name}; CREATE DATABASE ${name}; ${use(name)}`;
    const one = 'CREATE TABLE t AS SELECT 1 n;';
    const two = `${one} CREATE TABLE u (n int);`;
    const url = (name: string): string => `${kind}://${variable(`${kind}.host`)}:${variable(`${kind}.port`)}/${name}`;
    const initial = isPostgres ? 'postgres' : 'lab';
    for (const [title, scripts, expected, env] of [
      ['an empty database that a file selects', [create('a'), one], 'a'],
      ['a database that no file creates', [use('a') + one], 'a'],
      ['a database that is created again', [create('a') + two, create('a') + one], 'a'],
      ['the largest database', [create('a') + one, create('b') + two + create('c') + one], 'b'],
      ['the database that a step has relied on', [create('a'), one, create('b') + two], 'a'],
      ['the database in the URL', [create('a') + one + create('b') + two], 'a', { DB: url('a') }],
      ['the initial database if it has tables', [one + create('a') + two], initial],
      ['the initial database if the URL names it', [create('a') + two, one], initial, { DB: url(initial) }],
      [
        'the initial database beside a named one',
        [create('a') + two, one],
        initial,
        { A: url('a'), DB: variable(`${kind}.url`) },
      ],
    ]) {
      itInFullSuite(`defaults to ${title}`, async () => {
        await load(scripts, { config: { env } });
        assert.equal(endpoint().database, expected);
        await assertKept(`SELECT n FROM ${expected}${isPostgres ? '.public' : ''}.t`, [['1']], 'DELETE FROM t');
      });
    }

    itInFullSuite('drops the tables that exist and ignores the others', async () => {
      await load([two, `DROP VIEW absent; DROP TABLE absent, t, u; ${one}`]);
      assert.deepEqual(
        (await data().stamps()).tables.map(({ name }) => name),
        ['t'],
      );
    });

    itInFullSuite('loads a folder of migrations', async () => {
      await folder.write('db/2_a.sql', `-- +goose Up\n${one}\n-- +goose Down\nDROP TABLE t;`);
      await folder.write('db/10_b.up.sql', 'UPDATE t SET n = 2');
      await folder.write('db/10_b.down.sql', 'DROP TABLE t');
      await loadFiles(['db']);
      assert.deepEqual(await rows('SELECT n FROM t'), [['2']]);
    });

    itInFullSuite('names the line of an error, with advice for its cause', async () => {
      for (const [script, message] of [
        [`-- a\nSELECT '\n';\nSELECT '😀😀😀',\n);`, /1\.sql:5 failed: syntax error.*written for/],
        ['\n\nDELETE FROM absent', /1\.sql:3 failed.*"before"/],
        ['SELECT 1;\n/* SELECT 2;', /1\.sql:2 failed/],
        ['\n\\! echo', /1\.sql:2 failed: the client command \\! /],
      ])
        await assert.rejects(load([script]), { code: 'bad-app-file', message });
      await loader.before(one);
      await assert.rejects(loader.before(one), /before\.sql:1 failed.*"prepare"/);
    });

    itInFullSuite('runs each of many inserts once, and names the one that fails', async () => {
      const good = `INSERT INTO t VALUES ('😀;') -- a\n;`.repeat(250);
      await load([`CREATE TABLE t (v text NOT NULL); ${good}`]);
      assert.deepEqual(await rows('SELECT v, count(*) FROM t GROUP BY v'), [['😀;', '250']]);
      await assert.rejects(load([`${good}INSERT INTO t VALUES (NULL);\n${good}`]), /1\.sql:251 failed/);
      await assert.rejects(load([`${good}INSERT INTO t VALUES\n(,);\n${good}`]), /1\.sql:252 failed/);
    });

    itInFullSuite('shows progress and can be canceled during a statement', async () => {
      const [controller, shown] = [new AbortController(), []];
      const progress = ({ en }) => {
        shown.push(en);
        setImmediate(() => controller.abort());
      };
      await assert.rejects(
        load([`SELECT ${isPostgres ? 'pg_' : ''}sleep(600);\n${one}`], { signal: controller.signal, progress }),
        { name: 'AbortError' },
      );
      assert.deepEqual(shown, ['Loading 1.sql, line 1 of 2']);
    });

    itInFullSuite('describes columns, resets IDs, ages rows and sees lock waits', async () => {
      const [order, id] = isPostgres ? ['"order"', 'serial'] : ['`order`', 'int AUTO_INCREMENT'];
      await load([
        `CREATE TABLE ${order} (id ${id} PRIMARY KEY, ${order} int, price decimal(5, 2), at timestamp NULL,
        FOREIGN KEY (${order}) REFERENCES ${order} (id))`,
      ]);
      assert.deepEqual(
        (await data().columns('order')).map(({ table, quoted, type, key, generated }) => [
          table,
          quoted,
          type,
          key,
          generated,
        ]),
        [
          [order, 'id', 'integer', 'primary', true],
          [order, order, 'integer', 'foreign', false],
          [order, 'price', 'decimal', undefined, false],
          [order, 'at', 'time', undefined, false],
        ],
      );
      for (let run = 0; run < 2; run++) {
        if (run > 0) await data().restore(true);
        await data().save();
        await service(`INSERT INTO ${order} (at) VALUES ('2020-01-02')`);
      }
      await data().age(86_400_000);
      assert.deepEqual(await rows(`SELECT id, at FROM ${order}`), [['1', '2020-01-01 00:00:00']]);
      await asService(kind, endpoint(), (holder) =>
        asService(kind, endpoint(), async (waiter) => {
          const isWaiting = (client) => data().isWaiting(client.processID ?? client.threadId);
          await holder.query(`BEGIN; UPDATE ${order} SET price = 1`);
          const blocked = waiter.query(`UPDATE ${order} SET price = 2`);
          await until(() => isWaiting(waiter), { pause: 10, limit: 20_000 });
          assert.deepEqual([await isWaiting(holder), await isWaiting(waiter)], [false, true]);
          await Promise.all([holder.query('COMMIT'), blocked]);
        }),
      );
    });
  });
}
