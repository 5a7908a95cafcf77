/** Bugs that need more than one short pause or one error during a request. */
import assert from 'node:assert/strict';
import { join } from 'node:path';
import { withAppSession } from '../../../src/break-my-service/session/session.ts';
import { readTest } from '../../../src/break-my-service/setup/service-file/saved-tests.ts';
import { searchSummary } from '../../../src/common/verdicts/search-summary.ts';
import { resultOf } from '../../../src/common/verdicts/service-searches.ts';
import { releaseAll } from '../../../src/servers/runtimes/cleanup/sweep.ts';
import { fixtureOptions, variable } from '../../support/app/fixture-service.ts';
import { scratchFolder } from '../../support/scratch-folder.ts';

const fixture = (name) => join(import.meta.dirname, '../../fixtures/app', name);
const start = [process.execPath, fixture('overlaps.mjs')];
const counted = 'SELECT * FROM item WHERE stock + (SELECT count(*) FROM line) > 10';
const chargedTwice = `SELECT * FROM item WHERE ${variable('calls.POST /charges')} > 1`;
const bank = {
  services: { bank: { routes: { 'POST /charges': { idempotencyKey: true } } } },
  env: { BANK_URL: variable('bank.url') },
};
const callee = (more?) => ({ services: { stock: { start, ...more } }, env: { STOCK_URL: variable('stock.url') } });

/** Without `faults`, the search has its default faults. */
const bugs = {
  impatient: {
    title: 'a request that stops waiting for a lock and goes on',
    ...{ route: 'locked', times: 2, query: counted, faults: ['pause', 'long-pause'], by: 'long-pause' },
    env: { REDIS_URL: variable('redis.url') },
    advice: /stops waiting/,
  },
  startup: {
    title: 'startup code that repeats the work of a running request',
    ...{ route: 'payout', query: chargedTwice, faults: ['restart-peer'], by: 'restart-peer' },
    ...{ ...bank, env: { ...bank.env, RECOVERS: 1 } },
    advice: /Startup code/,
  },
  gateway: {
    title: 'a 502 that is taken for a refusal',
    ...{ route: 'pay', query: chargedTwice, by: 'bad-gateway', ...bank },
    advice: /key/,
  },
  slow: {
    title: 'a retry that overtakes the first call in its callee',
    ...{ route: 'order', query: 'SELECT * FROM line OFFSET 1', by: 'slow-callee', ...callee() },
    advice: /still running/,
  },
  twice: {
    title: 'a request that is overtaken again in its retry',
    ...{ route: 'optimistic', times: 3, query: counted, by: 'pause,pause' },
    advice: /row count/,
  },
  statement: {
    title: 'a check and an insert in one statement',
    ...{ route: 'book', times: 2, query: 'SELECT * FROM line OFFSET 1', by: 'slow-commit' },
    advice: /single statement/,
  },
  claim: {
    title: 'a row that a prepared statement claims through a subquery',
    ...{ route: 'claim', times: 2, query: 'SELECT * FROM line OFFSET 1', by: 'slow-commit' },
    advice: /repeat the subquery’s condition/,
    reaction: /^During the pause, B ran POST \/claim until it had to wait at UPDATE card/,
  },
  pool: {
    title: 'a pool that loses a connection with each error',
    ...{ route: 'borrow', query: 'SELECT * FROM item WHERE stock < 0', by: 'server-error' },
    advice: /release/i,
  },
};

describe('what else happens during a request', function () {
  this.timeout(300_000);
  const folder = scratchFolder();
  after(releaseAll);

  function search({ route, times, query, faults, services, env, failOn, allow, after }, BUG, inspect) {
    const options = fixtureOptions(folder.path('.'), {
      start,
      env: { DATABASE_URL: variable('postgres.url'), ...env, BUG },
      prepare: [{ sql: fixture('writes.sql') }],
      services,
      requestTimeout: '3s',
      failOn,
      allow,
      scenarios: { one: { together: [{ send: `POST /${route}`, times }], after, noRows: { holds: query }, faults } },
    });
    return withAppSession(options, async (session) =>
      inspect(await session.search('one', { seconds: 1, extent: 'whole', seed: 1 }), session),
    );
  }
  const assertPassed = (result) => assert.equal(resultOf(result), 'passed', searchSummary(result.search).en);

  for (const [name, bug] of Object.entries(bugs)) {
    it(`finds and replays ${bug.title}`, () =>
      search(bug, name, async ({ search: found, test }, session) => {
        assert.equal(found.faults?.map(({ kind }) => kind).join(), bug.by, searchSummary(found).en);
        assert.match(found.verdict.diagnosis.advice.en, bug.advice);
        if (bug.reaction) assert.match(found.verdict.diagnosis.reaction.en, bug.reaction);
        const { verdict } = await session.replayTest(await readTest(folder.path('.'), test));
        assert.equal(verdict.finding?.invariant, found.verdict.finding.invariant, verdict.sentence.en);
      }));

    it(`passes the fix for ${bug.title}`, () => search(bug, 'none', assertPassed));
  }

  it('outlasts a wait without a limit only once, and beyond the request timeout', () =>
    search(bugs.impatient, 'patient', (result) => {
      assertPassed(result);
      const trials = result.search.places.flatMap((one) => one.trials);
      assert.equal(trials.filter(({ name }) => name === 'long-delay').length, 1);
    }));

  it('allows a bounded wait for a lock that a command took after it had timed out in a pause', () => {
    const scenario = { route: 'nested', query: 'SELECT * FROM line OFFSET 2', faults: ['restart-peer'] };
    return search({ ...bugs.impatient, ...scenario, failOn: ['no-response'] }, 'slow-start', assertPassed);
  });

  it('keeps the request timeout if an overlap alone made the holder fail', () => {
    const scenario = { route: 'leaky', query: 'SELECT * FROM line', faults: ['pause'], allow: ['5xx'] };
    return search({ ...bugs.impatient, ...scenario }, 'none', ({ search: found }) =>
      assert.equal(found.verdict?.finding.invariant, 'no-response', searchSummary(found).en),
    );
  });

  it('does not blame a request that timed out behind the paused reply on a shared connection', () => {
    const scenario = { route: 'cached', query: 'SELECT * FROM line OFFSET 2', faults: ['pause'] };
    return search({ ...bugs.impatient, ...scenario }, 'none', assertPassed);
  });

  it('lets the lease of a command that timed out in a pause end before the final steps', () => {
    const scenario = { route: 'nested', query: 'SELECT * FROM line OFFSET 9', faults: ['restart-peer'] };
    const env = { ...bugs.impatient.env, LEASE: 30_000 };
    return search({ ...scenario, env, after: [{ send: 'POST /nested' }] }, 'slow-start', assertPassed);
  });

  it('still fails the saved test if the statement is only wrapped in a transaction', async () => {
    const test = await search(bugs.statement, 'statement', (result) => {
      assert.match(result.search.verdict.diagnosis.reaction.en, /A resumed and returned 200/);
      return readTest(folder.path('.'), result.test);
    });
    const { verdict } = await search(bugs.statement, 'wrapped', (_, session) => session.replayTest(test));
    assert.equal(verdict.outcome, 'violated', verdict.sentence.en);
  });

  it('passes the error of a delayed commit on to the service', () => {
    const env = { PGOPTIONS: '-c default_transaction_isolation=serializable' };
    const query = `SELECT count(*) FROM line HAVING count(*) <> ${variable('count.2xx')} OR count(*) <> 1`;
    return search({ ...bugs.statement, env, query, faults: ['slow-commit'] }, 'serializable', (result) => {
      assertPassed(result);
      assert.ok(result.search.places.some(({ trials }) => trials[0].name === 'commit-delay'));
    });
  });

  it('passes if a stray command lands in one of the serial runs', async () => {
    const scenario = { route: 'stray', query: 'SELECT * FROM line OFFSET 1', faults: ['drop-reply'] };
    for (const request of [1, 2, 3, 4]) await search(scenario, request, assertPassed);
  });

  it('lets a gateway time out on a slow callee', () =>
    search({ ...bugs.slow, ...callee({ gatewayTimeout: '50ms' }), faults: ['slow-callee'] }, 'slow', assertPassed));
});
