/** Every run of a search must test what the first run tested, despite the service's memory and its slow jobs. */
import assert from 'node:assert/strict';
import { readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as delay } from 'node:timers/promises';
import { send } from '../../../src/break-my-service/deploy/traffic/http.ts';
import { withAppSession } from '../../../src/break-my-service/session/session.ts';
import { isComplete } from '../../../src/common/protocol/search-result.ts';
import { searchSummary } from '../../../src/common/verdicts/search-summary.ts';
import { releaseAll } from '../../../src/servers/runtimes/cleanup/sweep.ts';
import { fixtureOptions } from '../../support/app/fixture-service.ts';
import { recordsFolder } from '../../support/app/records-folder.ts';
import { itInFullSuite } from '../../support/full-suite.ts';
import { scratchFolder } from '../../support/scratch-folder.ts';

const fixture = join(import.meta.dirname, '../../fixtures/app/stateful');
const start = [process.execPath, `${fixture}.mjs`];
const workers = [[...start, 'worker']];
const post = (route) => ({ send: `POST /${route}`, mayRefuse: [409] });
const oversold = { oversold: 'SELECT * FROM item WHERE stock < 0' };
const oneBonus = { 'one bonus': 'SELECT count(*) FROM bonus HAVING count(*) > 1' };
const twice = (route, noRows = oversold) => ({ together: [post(route), post(route)], noRows });
const english = (texts = []) => texts.map(({ en }) => en).join('\n');
const restarted = /restarted before every run/;

describe('the later runs of Break My Service', function () {
  this.timeout(600_000);
  const folder = scratchFolder();
  const records = recordsFolder();
  after(releaseAll);

  function withSession(scenarios, config, use) {
    for (const name of ['starts.log', 'checked']) rmSync(records.path(name), { force: true });
    const whole = { start, prepare: [{ sql: `${fixture}.sql` }], faults: ['pause'], settle: '100ms', ...config };
    return withAppSession(fixtureOptions(folder.path('.'), { ...whole, scenarios }), use);
  }
  const searchIn = (session, name = 'one') => session.search(name, { seconds: 1, extent: 'whole', seed: 1 });
  const search = (one, config = {}) => withSession({ one }, config, searchIn);
  const starts = () => readFileSync(records.path('starts.log'), 'utf8').match(/instance/g).length;

  function assertFound({ search }, invariant = 'oversold') {
    assert.equal(search.verdict?.finding.invariant, invariant, searchSummary(search).en);
  }

  function assertPassed({ search }) {
    assert.ok(!search.found && isComplete(search), searchSummary(search).en);
  }

  describe('with state in memory', () => {
    it('finds a race behind a flag that the first run sets', async () => {
      const result = await search(twice('flag'));
      assertFound(result);
      assert.match(english(result.notes), /SELECT FROM item.*restarted before every run/);
    });

    itInFullSuite('sees a check disappear behind a view', async () => {
      assertFound(await search(twice('view'), { servers: ['mariadb'] }));
    });

    itInFullSuite('sees a flag that the rehearsal on instance A sets', async () => {
      assertFound(await search(twice('flag'), { env: { WITH: 'slow' } }));
    });

    itInFullSuite('sees a flag that only another order sets', async () => {
      assertFound(await search({ together: [post('close'), post('open')], noRows: oversold }));
    });

    itInFullSuite('sees a flag that an earlier scenario sets', () =>
      withSession({ first: twice('flag'), one: twice('obey') }, {}, async (session) => {
        await session.runnerFor('first');
        assertFound(await searchIn(session));
      }),
    );

    itInFullSuite("sees an earlier scenario's flag on B, which no crash replaces", () => {
      const scenarios = { first: twice('buy'), one: twice('obey') };
      return withSession(scenarios, { faults: ['crash'], env: { FIXED: 1 } }, async (session) => {
        const { deployment } = await session.runnerFor('first');
        await deployment.withCleanState(async () => {
          for (const name of ['A', 'B']) await send(deployment.named(name), post('flag'), 10_000);
        });
        assert.match(english((await searchIn(session)).notes), restarted);
      });
    });

    itInFullSuite('starts a process only for each crash of a later scenario', () => {
      const scenarios = { first: twice('buy'), one: twice('buy') };
      return withSession(scenarios, { faults: ['crash'], env: { FIXED: 1 } }, async (session) => {
        await session.runnerFor('first');
        assertPassed(await searchIn(session));
        assert.equal(starts(), 2 + 2);
      });
    });

    itInFullSuite("sees an earlier scenario's flag that a restart erases before the crashes", () => {
      // The flag does not affect the second request, so its crashes are reached after the restart too.
      const one = { together: [post('open'), post('enqueue'), post('open')], noRows: oversold };
      const scenarios = { first: { together: [post('close')], noRows: oversold }, one };
      return withSession(scenarios, { faults: ['pause', 'crash'], env: { FIXED: 1 } }, async (session) => {
        await session.runnerFor('first');
        const onPartial = async () => (await session.runnerFor('first')).deployment.restartAll();
        const result = await session.search('one', { seconds: 1, extent: 'whole', seed: 1, onPartial });
        assert.match(english(result.notes), restarted);
      });
    });

    itInFullSuite('injects its crashes although a later scenario has set a flag', () => {
      const scenarios = { one: twice('open'), later: { together: [post('close')], noRows: oversold } };
      return withSession(scenarios, { faults: ['crash'], env: { FIXED: 1 } }, async (session) => {
        // The time limit must not include this wait.
        const onPartial = () => session.runnerFor('later').then(() => delay(5000));
        const result = await session.search('one', { seconds: 5, seed: 1, onPartial });
        assertPassed(result);
        assert.doesNotMatch(english(result.notes), restarted);
      });
    });

    itInFullSuite('sees a counter that trips after the baseline, in a search and in a replay', async () => {
      const result = await search(twice('counter'));
      assertFound(result);
      const test = JSON.parse(readFileSync(result.test, 'utf8'));
      await withSession({ one: twice('counter') }, {}, async (session) => {
        await (await session.runnerFor('one')).run({ scenario: 'one', order: [1, 2], faults: [] });
        assert.equal((await session.replayTest(test)).verdict.outcome, 'violated');
      });
    });

    itInFullSuite('sees a flag that only a concurrent run sets, before a crash erases it', async () => {
      const result = await search(twice('loser'), { faults: ['pause', 'crash'] });
      assertPassed(result);
      assert.match(english(result.notes), restarted);
    });

    itInFullSuite('sees a worker skip a job that it remembers', async () => {
      const result = await search(twice('enqueue', oneBonus), {
        workers: [{ start: workers[0], instances: 1 }],
        env: { JOB: 20, WITH: 'dedupe' },
        faults: ['drop-reply'],
      });
      assert.match(english(result.notes), /INSERT INTO bonus.*restarted before every run/);
    });

    itInFullSuite('is incomplete if a restart does not bring the check back', async () => {
      const { search: result } = await search(twice('file'), { env: { FIXED: 1 } });
      assert.ok(!result.found && !isComplete(result));
      assert.match(searchSummary(result).en, /SELECT FROM item.*even after a restart/);
    });

    itInFullSuite('restarts nothing for warm-up commands, polls and random IDs', async () => {
      const result = await search(twice('ordinary'), { servers: ['postgres', 'redis'], env: { FIXED: 1 } });
      assert.equal(starts(), 2);
      assertPassed(result);
    });
  });

  describe('with slow background work', () => {
    const namesSettle = (seconds) => (error) => {
      assert.match(error.message, new RegExp(`can take .* "settle": "${seconds}s"`, 's'));
      assert.doesNotMatch(error.message, /credentials/);
      return true;
    };

    it('names a settle time for a worker that polls less often', () =>
      assert.rejects(search(twice('enqueue', oneBonus), { workers, env: { JOB: 700 } }), namesSettle(2)));

    itInFullSuite('finds the race with that settle time', async () => {
      assertFound(await search(twice('enqueue', oneBonus), { workers, env: { JOB: 700 }, settle: '2s' }), 'one bonus');
    });

    itInFullSuite('does not pass a timer that nothing announces', () =>
      assert.rejects(search(twice('unannounced'), { env: { JOB: 4000 }, settle: undefined }), namesSettle(5)),
    );

    itInFullSuite('names a settle time for a timer', () =>
      assert.rejects(search(twice('timer', oneBonus), { env: { JOB: 2000 }, settle: undefined }), namesSettle(3)),
    );

    itInFullSuite('does not pass because the request itself changes a table of the invariant', () => {
      const noRows = { once: 'SELECT count(*) FROM (SELECT member FROM bonus, item) AS one HAVING count(*) > 1' };
      const scenario = { together: [post('enqueue'), post('enqueue'), post('buy')], noRows };
      return assert.rejects(search(scenario, { env: { JOB: 4000, WITH: 'inside' } }), /"settle": "\ds"/);
    });

    itInFullSuite('does not report work that is still to come as a violation', () => {
      const scenario = twice('enqueue', { done: 'SELECT * FROM job' });
      return assert.rejects(search(scenario, { workers, env: { JOB: 3000, FIXED: 1 } }), namesSettle(4));
    });

    itInFullSuite('accepts a worker that is notified of its work, and polls only as a fallback', async () => {
      const noRows = { ...oneBonus, untested: 'SELECT * FROM heartbeat WHERE beats > 0' };
      const scenario = { together: [post('notify')], noRows };
      const env = { JOB: 1500, WITH: 'notified', FIXED: 1 };
      assertPassed(await search(scenario, { workers, env, settle: '400ms' }));
    });

    itInFullSuite('passes beside an unrelated job', async () => {
      const result = await search(twice('buy'), { workers, env: { JOB: 2000, WITH: 'heartbeat', FIXED: 1 } });
      assertPassed(result);
    });

    itInFullSuite('tests a job that could run during the "before" steps', async () => {
      writeFileSync(folder.path('due.sql'), 'INSERT INTO job VALUES (1, 1); SELECT pg_sleep(0.1)');
      const scenario = { before: [{ sql: 'due.sql' }], together: [{ send: 'GET /health' }], noRows: oneBonus };
      const env = { JOB: 40, WITH: 'racy' };
      assertPassed(await search(scenario, { env: { ...env, FIXED: 1 }, settle: '300ms' }));
      assertFound(await search(scenario, { env, settle: '300ms' }), 'one bonus');
    });
  });
});
