import assert from 'node:assert/strict';
import { withAppSession } from '../../src/break-my-service/session/session.ts';
import { retryUntilReady } from '../../src/common/platform/timeouts.ts';
import { isComplete } from '../../src/common/protocol/search-result.ts';
import { searchSummary } from '../../src/common/verdicts/search-summary.ts';
import { releaseAll } from '../../src/servers/runtimes/cleanup/sweep.ts';
import { fixtureOptions, notOverdrawn, variable } from '../support/app/fixture-service.ts';
import { checkRandomResets, checkUnseenLog } from '../support/app/random-resets.ts';
import { asService, withOneServer } from '../support/app/sql-sandbox.ts';
import { itInFullSuite } from '../support/full-suite.ts';
import { scratchFolder } from '../support/scratch-folder.ts';

describe('Break My Service on MySQL', () => {
  const folder = scratchFolder();
  after(releaseAll);

  it('finds a race and an ignored error, and passes code that handles every error', () => {
    const credit = (json = {}) => ({
      together: [{ send: 'POST /credit', json }],
      faults: ['server-error'],
      noRows: { credited: `SELECT * FROM account WHERE id = 'bob' AND balance <> 100 + 10 * ${variable('count.200')}` },
    });
    const race = { together: [{ send: 'POST /spend', times: 2 }], noRows: notOverdrawn };
    const scenarios = { race, ignores: credit({ ignores: 1205 }), handles: credit() };
    return withAppSession(fixtureOptions(folder.path('.'), { servers: ['mysql'], scenarios }), async (session) => {
      const search = async (name) => (await session.search(name, { seconds: 1, extent: 'whole', seed: 1 })).search;
      assert.partialDeepStrictEqual((await search('race')).faults, [{ kind: 'pause' }]);
      assert.match(JSON.stringify((await search('ignores')).faults), /1205/);
      const passed = await search('handles');
      assert.ok(!passed.found && isComplete(passed), searchSummary(passed).en);
      const tested = passed.places.flatMap(({ trials }) => trials.map(({ name, outcome }) => `${name} ${outcome}`));
      assert.deepEqual(new Set(tested), new Set(['error-1213 holds', 'error-1205 holds', 'error-1053 holds']));
    });
  });

  itInFullSuite('resets large tables after random changes', () => checkRandomResets(folder.path('.'), 'mysql'));

  itInFullSuite('replaces only the changed rows of large tables', () => checkUnseenLog(folder.path('.'), 'mysql'));

  it('resets data, skips time and detects a blocked session', () =>
    withOneServer(folder.path('.'), 'mysql', async (sandbox) => {
      const data = sandbox.data.get('mysql');
      const connected = (use) => asService('mysql', sandbox.endpoints.get('mysql'), use);
      const execute = (sql) => connected((client) => client.query(sql));
      const content = async () => [await data.query('SELECT * FROM item'), await data.query('SELECT * FROM audit')];
      await execute(`SET sql_mode = '';
        CREATE TABLE item (id int AUTO_INCREMENT PRIMARY KEY, at datetime DEFAULT CURRENT_TIMESTAMP, never datetime, j json, n int AS (JSON_LENGTH(j)));
        CREATE TABLE audit (id int AUTO_INCREMENT PRIMARY KEY);
        INSERT INTO item (at, never, j) VALUES ('2020-01-02', '0000-00-00', '[1]');
        CREATE TRIGGER audit AFTER INSERT ON item FOR EACH ROW INSERT INTO audit VALUES ()`);
      await data.save();
      const saved = await content();
      for (const change of [`UPDATE item SET j = '[2]'`, `INSERT INTO item (at) VALUES ('2021-01-01')`]) {
        const changed = await execute(change).then(content);
        await data.restore(false);
        assert.deepEqual(await content(), saved);
        assert.deepEqual(await execute(change).then(content), changed);
        await execute(`XA START 'x'; DELETE FROM item; XA END 'x'; XA PREPARE 'x'`);
        await data.restore(true);
      }
      await data.age(24 * 3600e3);
      assert.deepEqual((await data.query('SELECT at FROM item')).rows, [['2020-01-01 00:00:00']]);

      await connected((holder) =>
        connected(async (waiter) => {
          await holder.query('BEGIN; DELETE FROM item');
          const waiting = waiter.query('DELETE FROM item');
          await retryUntilReady(AbortSignal.timeout(30_000), 20, async () =>
            assert.ok(await data.isWaiting(String(waiter.threadId))),
          );
          assert.equal(await data.isWaiting(String(holder.threadId)), false);
          await Promise.all([holder.query('ROLLBACK'), waiting]);
        }),
      );
    }));
});
