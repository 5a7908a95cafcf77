/** Resets of an application's data, on real servers. */
import assert from 'node:assert/strict';
import { withRedis } from '../../src/servers/redis/connection.ts';
import { releaseAll } from '../../src/servers/runtimes/cleanup/sweep.ts';
import { ZooKeeperSession } from '../../src/servers/zookeeper/connection.ts';
import { checkRandomResets, checkUnseenLog } from '../support/app/random-resets.ts';
import { asService, withOneServer } from '../support/app/sql-sandbox.ts';
import { itInFullSuite } from '../support/full-suite.ts';
import { scratchFolder } from '../support/scratch-folder.ts';

const common = `
CREATE TABLE child (parent bigint, FOREIGN KEY (parent) REFERENCES item (id) ON DELETE CASCADE);
CREATE TABLE audit (found integer);`;
const seed = `INSERT INTO item (t, r, at) VALUES ('a,"b" (中)', 'new', '2020-01-02 00:00:00'), (NULL, NULL, NULL), ('', 'new', NULL);
INSERT INTO child VALUES (1)`;

const schemas = {
  postgres: [
    `CREATE TYPE state AS ENUM ('new');
     CREATE TABLE item (id bigint GENERATED ALWAYS AS IDENTITY PRIMARY KEY, old integer, t text, r state, at timestamp,
       size integer GENERATED ALWAYS AS (length(t)) STORED, "Mixed Case" jsonb DEFAULT '{"a": [1]}', bytes bytea DEFAULT '\\xff00');
     ALTER TABLE item DROP COLUMN old; ${common}
     CREATE FUNCTION audit() RETURNS trigger LANGUAGE plpgsql AS 'BEGIN INSERT INTO audit VALUES (1); RETURN NEW; END';
     CREATE TRIGGER audit AFTER INSERT ON item FOR EACH ROW EXECUTE FUNCTION audit()`,
    `BEGIN; DELETE FROM audit; PREPARE TRANSACTION 'left'`,
  ],
  mariadb: [
    `CREATE TABLE item (id bigint AUTO_INCREMENT PRIMARY KEY, t text, r enum('new'), at datetime, size integer AS (length(t)) STORED)
       CHARACTER SET utf8mb4; ${common}
     CREATE TRIGGER audit AFTER INSERT ON item FOR EACH ROW BEGIN INSERT INTO audit VALUES (1); END`,
    `XA START 'left'; DELETE FROM audit; XA END 'left'; XA PREPARE 'left'`,
  ],
};

describe("an application's data", function () {
  this.timeout(180_000);
  const folder = scratchFolder();
  after(releaseAll);

  function withServer(kind, use) {
    return withOneServer(folder.path('.'), kind, ({ data, endpoints }) =>
      use(data.get(kind), endpoints.get(kind), (sql) =>
        asService(kind, endpoints.get(kind), (client) => client.query(sql)),
      ),
    );
  }

  for (const [kind, [schema, prepared]] of Object.entries(schemas)) {
    it(`is restored and aged in ${kind}, including triggers, cascades, IDs and prepared transactions`, () =>
      withServer(kind, async (data, _, execute) => {
        const content = async () => {
          const tables = [];
          for (const table of ['item', 'child', 'audit'])
            tables.push(await data.query(`SELECT * FROM ${table} ORDER BY 1`));
          return tables;
        };
        const change = () => execute(`DELETE FROM item WHERE id = 1; INSERT INTO item (t) VALUES ('x')`).then(content);
        await execute(`${schema}; ${seed}`);
        await data.save();
        const saved = await content();
        const changed = await change();
        assert.notDeepEqual(changed, saved);
        await data.restore(false);
        assert.deepEqual(await content(), saved);
        assert.deepEqual(await change(), changed);

        await execute('CREATE TABLE later (id integer); INSERT INTO later VALUES (1)');
        await execute(prepared);
        await data.restore(true);
        assert.deepEqual(await content(), saved);
        assert.deepEqual((await data.query('SELECT * FROM later')).rows, []);

        await data.age(86_400_000);
        assert.deepEqual((await data.query('SELECT at FROM item WHERE id = 1')).rows, [['2020-01-01 00:00:00']]);
        await data.restore(false);
        assert.deepEqual(await content(), saved);
      }));
  }

  for (const kind of ['postgres', 'mariadb'] as const) {
    itInFullSuite(`is restored in ${kind} after random changes to large tables`, () =>
      checkRandomResets(folder.path('.'), kind),
    );
    it(`has only its changed rows replaced in ${kind}, unnoticed by the service`, () =>
      checkUnseenLog(folder.path('.'), kind));
  }

  for (const [kind, quotes, setting] of [
    ['postgres', [`'`], 'ALTER ROLE CURRENT_USER SET standard_conforming_strings = off'],
    ['mariadb', [`'`, '"'], `SET GLOBAL sql_mode = 'NO_BACKSLASH_ESCAPES'`],
  ]) {
    it(`is queried in ${kind} with values that cannot end their string`, () =>
      withServer(kind, async (data, _, execute) => {
        await execute(setting);
        for (const value of [`o'neil\\`, `\\' OR 1 = 1 -- `, '{"a":"\\n?"}', `''\\\\`]) {
          for (const quote of quotes)
            assert.deepEqual((await data.query(`SELECT ${quote}${data.escape(value)}${quote}`)).rows, [[value]]);
        }
      }));
  }

  it('keeps a Postgres sequence that hands out blocks of IDs', () =>
    withServer('postgres', async (data, _, execute) => {
      await execute('CREATE SEQUENCE pooled INCREMENT 50');
      await data.save();
      await execute(`SELECT nextval('pooled'), nextval('pooled')`);
      await data.restore(false);
      assert.deepEqual((await data.query('SELECT last_value FROM pooled')).rows, [['51']]);
    }));

  it('keeps a MySQL table from which Hibernate takes blocks of IDs', () =>
    withServer('mariadb', async (data, _, execute) => {
      await execute('CREATE TABLE pooled AS SELECT 1 AS next_val; CREATE TABLE single AS SELECT 1 AS next_val');
      await data.save();
      await execute('UPDATE pooled SET next_val = 101; UPDATE single SET next_val = 3');
      await data.restore(false);
      assert.deepEqual((await data.query('SELECT * FROM pooled, single')).rows, [['101', '1']]);
    }));

  it('is restored and aged in every Redis database', () =>
    withServer('redis', (data, endpoint) =>
      withRedis(endpoint, async (redis) => {
        const bytes = Buffer.from([255, 0]);
        await redis.pipeline().select(3).set('binary', bytes).set('lease', 1, 'EX', 600).exec();
        await data.save();
        await redis.mset('binary', 'changed', 'extra', 1);
        await data.age(601_000);
        assert.equal(await redis.exists('lease'), 0);
        await data.restore(false);
        assert.deepEqual(await redis.mgetBuffer('binary', 'extra'), [bytes, null]);
        assert.deepEqual([...(await data.expiring()).keys()], ['lease']);
      }),
    ));

  it('is restored in ZooKeeper, except for ephemeral znodes', () =>
    withServer('zookeeper', async (data, endpoint) => {
      const session = await ZooKeeperSession.open(endpoint, 30_000);
      try {
        for (const path of ['/changed', '/removed']) await session.create(path, Buffer.from([255]), 'persistent');
        await data.save();
        await session.set('/changed', 'x');
        await session.remove('/removed');
        await session.create('/extra', '', 'persistent');
        await session.create('/member', '', 'ephemeral');
        await data.restore(false);
        assert.deepEqual((await session.children('/')).sort(), ['changed', 'member', 'removed', 'zookeeper']);
        assert.equal((await session.data('/changed', undefined, 'hex')).data, 'ff');
      } finally {
        await session.close();
      }
    }));
});
