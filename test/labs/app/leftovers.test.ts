/** Bugs that no single fault shows in the data, because they stay in a process or need a longer outage. */
import assert from 'node:assert/strict';
import { join } from 'node:path';
import { withAppSession } from '../../../src/break-my-service/session/session.ts';
import { readTest } from '../../../src/break-my-service/setup/service-file/saved-tests.ts';
import { searchSummary } from '../../../src/common/verdicts/search-summary.ts';
import { resultOf } from '../../../src/common/verdicts/service-searches.ts';
import { releaseAll } from '../../../src/servers/runtimes/cleanup/sweep.ts';
import { fixtureOptions, variable } from '../../support/app/fixture-service.ts';
import { itInFullSuite } from '../../support/full-suite.ts';
import { scratchFolder } from '../../support/scratch-folder.ts';

const fixture = (name) => join(import.meta.dirname, '../../fixtures/app', name);
const noOversale = { 'no oversale': 'SELECT * FROM item WHERE stock < 0' };
const once = (route, noRows, fault) => ({ together: [{ send: `POST /${route}` }], noRows, faults: [fault] });
const uncharged = `SELECT * FROM orders WHERE status = 'paid' AND ${variable('calls.POST /charges')} = 0`;

const bugs = {
  shared: {
    title: 'a global variable that two requests share',
    together: ['ann', 'bob'].map((body) => ({ send: 'POST /note', body })),
    noRows: { own: 'SELECT note FROM line GROUP BY note HAVING count(*) > 1' },
    faults: ['pause'],
    violates: 'own',
  },
  leak: { title: 'a missing rollback', ...once('take', noOversale, 'unavailable'), violates: 'transaction-left-open' },
  cached: { title: 'a broken connection', ...once('reuse', noOversale, 'drop-reply'), violates: 'not-recovered' },
  busy: { title: 'a flag that stays set', ...once('guarded', noOversale, 'server-error'), violates: 'not-recovered' },
  exhausted: {
    title: 'ignored retries',
    ...once('pay', { paid: uncharged }),
    faults: ['drop-request', 'unavailable'],
    violates: 'paid',
  },
  stops: {
    title: 'a job that stops on one instance',
    ...once('enqueue', { done: 'SELECT * FROM task' }, 'server-error'),
    env: { POLLS: 1 },
    violates: 'not-recovered',
  },
};

describe('what a fault leaves in a service', function () {
  this.timeout(300_000);
  const folder = scratchFolder();
  after(releaseAll);

  function search(scenario, env, inspect) {
    const options = fixtureOptions(folder.path('.'), {
      start: [process.execPath, fixture('leftovers.mjs')],
      env: { DATABASE_URL: variable('postgres.url'), BANK_URL: variable('bank.url'), ...env },
      prepare: [{ sql: fixture('writes.sql') }],
      services: { bank: { routes: { 'POST /charges': { idempotencyKey: true } } } },
      settle: '300ms',
      scenarios: { one: scenario },
    });
    return withAppSession(options, async (session) =>
      inspect(await session.search('one', { seconds: 1, extent: 'whole', seed: 1 }), session),
    );
  }

  for (const [BUG, { title, violates, env, ...scenario }] of Object.entries(bugs)) {
    (BUG === 'shared' ? it : itInFullSuite)(`finds and replays ${title}`, () =>
      search(scenario, { ...env, BUG }, async (result, session) => {
        assert.equal(result.search.verdict?.finding.invariant, violates, searchSummary(result.search).en);
        const { verdict } = await session.replayTest(await readTest(folder.path('.'), result.test));
        assert.equal(verdict.finding?.invariant, violates, verdict.sentence.en);
      }),
    );

    itInFullSuite(`passes the fix for ${title}`, () =>
      search(scenario, env, (result) => assert.equal(resultOf(result), 'passed', searchSummary(result.search).en)),
    );
  }
});
