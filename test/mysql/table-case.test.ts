import assert from 'node:assert/strict';
import { join } from 'node:path';
import { prepare } from '../../src/break-my-service/deploy/data/prepare.ts';
import { watchTables } from '../../src/break-my-service/deploy/data/table-changes.ts';
import { withSandbox } from '../../src/break-my-service/deploy/sandbox.ts';
import { withAppSession } from '../../src/break-my-service/session/session.ts';
import { releaseAll } from '../../src/servers/runtimes/cleanup/sweep.ts';
import { fixtureOptions, serviceCommand, variable } from '../support/app/fixture-service.ts';
import { asService } from '../support/app/sql-sandbox.ts';
import { itInFullSuite, quickSubset } from '../support/full-suite.ts';
import { testSandbox } from '../support/inspector/sandbox.ts';
import { query } from '../support/inspector/sandbox-contract.ts';
import { scratchFolder } from '../support/scratch-folder.ts';

const start = [process.execPath, join(import.meta.dirname, '../fixtures/app/hides-errors.mjs')];
const dump = 'CREATE TABLE `qrtz_locks` (id int PRIMARY KEY, n int); INSERT INTO `qrtz_locks` VALUES (1, 1);';
const limits = { seconds: 1, extent: 'whole' };
const namesOption = /The table lab\.qrtz_locks differs only in case.*"lowerCaseTableNames": true/;

const take = (table, checked = table) => ({
  together: [{ send: 'POST /', json: { command: `UPDATE ${table} SET n = n - 1` } }],
  noRows: { 'not negative': `SELECT * FROM ${checked} WHERE n < 0` },
});

for (const kind of quickSubset(['mysql', 'mariadb'] as const)) {
  describe(`the case of table names in ${kind}`, function () {
    this.timeout(240_000);
    const folder = scratchFolder();
    after(releaseAll);

    async function optionsFor(config, sql = dump) {
      await folder.write('dump.sql', sql);
      const usual = { start, ready: undefined, faults: ['crash'], servers: [kind], prepare: [{ sql: 'dump.sql' }] };
      return fixtureOptions(folder.path('.'), { ...usual, ...config });
    }

    it('is named as the cause of a failed query, with the option that fixes it', async () => {
      const scenarios = {
        request: take('QRTZ_LOCKS'),
        invariant: take('qrtz_locks', 'QRTZ_LOCKS'),
        other: take('JOBS'),
      };
      const config = {
        scenarios: { ...scenarios, request: take('QRTZ_LOCKS', 'qrtz_locks'), other: take('JOBS', 'qrtz_locks') },
      };
      await withAppSession(await optionsFor(config), async (session) => {
        for (const name of ['request', 'invariant']) {
          const { message } = await session.search(name, limits).catch((error) => error);
          assert.match(message, namesOption);
          assert.doesNotMatch(message, /credentials|Update the schema/);
        }
        await assert.rejects(session.search('other', limits), /JOBS' doesn't exist\. The schema does not match/);
      });
      await withAppSession(await optionsFor({ scenarios, lowerCaseTableNames: true }), async (session) => {
        for (const name of ['request', 'invariant']) assert.ok(!(await session.search(name, limits)).search.found);
        await assert.rejects(session.search('other', limits), /jobs' doesn't exist/);
      });
    });

    itInFullSuite('is named at startup and in a SQL file', async () => {
      const env = { AT_STARTUP: '"SELECT * FROM QRTZ_LOCKS"' };
      for (const [config, sql] of [[{ env }], [{}, `${dump} DELETE FROM QRTZ_LOCKS;`]])
        await assert.rejects(withAppSession(await optionsFor(config, sql), assert.fail), namesOption);
    });

    itInFullSuite('does not hide a race if it is ignored', async () => {
      const sql = `CREATE TABLE ACCOUNT (id varchar(40) PRIMARY KEY, balance int); INSERT INTO Account VALUES ('ann', 100);`;
      const config = { start: serviceCommand, ready: 'GET /health', faults: ['pause'], lowerCaseTableNames: true };
      const { search } = await withAppSession(await optionsFor(config, sql), (one) => one.search('spend', limits));
      assert.partialDeepStrictEqual(search.faults, [{ kind: 'pause' }]);
    });

    itInFullSuite("follows the sandbox's setting, also after a restart", async () => {
      for (const lowerCaseTableNames of [true, false]) {
        const sandbox = await testSandbox([kind], { settings: { sandbox: { lowerCaseTableNames } } });
        try {
          await query(sandbox, kind, `CREATE TABLE Kept (n int); CREATE USER ann`);
          await sandbox.inject({ kind: 'restart', server: kind });
          assert.equal(await query(sandbox, kind, 'SHOW TABLES'), lowerCaseTableNames ? 'kept' : 'Kept');
          await query(sandbox, kind, 'DROP USER ann');
        } finally {
          await sandbox.close();
        }
      }
    });

    itInFullSuite('does not affect loading, comparing and resetting data if it is ignored', async () => {
      await folder.write(
        'stock.sql',
        'USE Stock; CREATE TABLE Item (n int); CREATE TABLE A (n int); CREATE TABLE B (n int);',
      );
      const sql = `CREATE DATABASE Other; CREATE TABLE Other.A (n int); CREATE TABLE Other.B (n int); CREATE TABLE Other.C (n int);
        CREATE DATABASE Shop; USE Shop;
        CREATE TABLE Goods (id int AUTO_INCREMENT PRIMARY KEY); CREATE TABLE Audit (n int);
        INSERT INTO Original.Goods VALUES (1);
        CREATE TRIGGER Audited AFTER INSERT ON Goods FOR EACH ROW INSERT INTO AUDIT VALUES (1);`;
      const config = {
        lowerCaseTableNames: true,
        env: { URL: `mysql://${variable(`${kind}.hosts`)}/Shop` },
        services: { stock: { start, database: 'Stock', prepare: [{ sql: 'stock.sql' }] } },
      };
      await withSandbox(await optionsFor(config, sql), async (sandbox) => {
        await prepare(sandbox);
        const [data, endpoint] = [sandbox.data.get(kind), sandbox.endpoints.get(kind)];
        assert.equal(endpoint.database, 'shop');
        await data.save();
        const changes = await watchTables(sandbox);
        for (let run = 0; run < 2; run++) {
          await asService(kind, endpoint, (client) =>
            client.query('INSERT INTO GOODS VALUES (); INSERT INTO STOCK.ITEM VALUES (1)'),
          );
          assert.deepEqual((await changes()).changed.toSorted(), ['audit', 'goods', 'stock.item']);
          assert.deepEqual((await data.query('SELECT MAX(id) FROM Goods')).rows, [['2']]);
          await data.restore(true);
          assert.deepEqual((await changes()).changed, []);
        }
      });
    });
  });
}
