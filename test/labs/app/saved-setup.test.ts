/** The `before` steps run once for many runs, unless their result could change a verdict. */
import assert from 'node:assert/strict';
import { readFileSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { withAppSession } from '../../../src/break-my-service/session/session.ts';
import { isComplete } from '../../../src/common/protocol/search-result.ts';
import { searchSummary } from '../../../src/common/verdicts/search-summary.ts';
import { releaseAll } from '../../../src/servers/runtimes/cleanup/sweep.ts';
import { fixtureOptions, variable } from '../../support/app/fixture-service.ts';
import { recordsFolder } from '../../support/app/records-folder.ts';
import { itInFullSuite } from '../../support/full-suite.ts';
import { scratchFolder } from '../../support/scratch-folder.ts';

const fixtures = join(import.meta.dirname, '../../fixtures/app');
const logIn = { send: 'POST /login', save: { token: '$.token' } };

describe('the "before" steps of Break My Service', function () {
  this.timeout(600_000);
  const folder = scratchFolder();
  const records = recordsFolder();
  after(releaseAll);

  function withSession(before, config, use) {
    rmSync(records.path('logins.log'), { force: true });
    const one = {
      before,
      together: [{ send: 'POST /buy', headers: { token: variable('token') }, times: 2, mayRefuse: [401, 409] }],
      noRows: { oversold: 'SELECT * FROM item WHERE stock < 0' },
    };
    const whole = {
      start: [process.execPath, join(fixtures, 'logins.mjs')],
      prepare: [{ sql: join(fixtures, 'stateful.sql') }],
      faults: ['pause'],
      settle: '100ms',
      scenarios: { one },
      ...config,
    };
    return withAppSession(fixtureOptions(folder.path('.'), whole), use);
  }
  const searchIn = (session) => session.search('one', { seconds: 1, extent: 'whole', seed: 1 });
  const logins = () => readFileSync(records.path('logins.log'), 'utf8').match(/login/g).length;

  /** Returns the number of runs. */
  async function pass(before, env = {}, config = {}) {
    const { search, notes } = await withSession(before, { env: { FIXED: 1, ...env }, ...config }, searchIn);
    assert.ok(!search.found && isComplete(search), searchSummary(search).en);
    assert.doesNotMatch(notes.map(({ en }) => en).join(), /restarted before every run/);
    return search.tries;
  }

  async function assertRepeated(before, env = {}, config = {}) {
    const tries = await pass(before, env, { faults: ['server-error'], ...config });
    assert.ok(logins() >= tries * before.filter(({ send }) => send === logIn.send).length, `${logins()} for ${tries}`);
  }

  it('logs in once for all faults', async () => {
    const tries = await pass([logIn], {}, { faults: ['drop-reply'] });
    assert.ok(tries > 6);
    // The others belong to runs without faults, whose number does not depend on the faults.
    assert.ok(logins() <= 1 + 6, `${logins()} logins`);
  });

  itInFullSuite('finds a race although the login expires on the way, and replays it', async () => {
    const config = { env: { SESSIONS: 'expiring' } };
    const { search, test } = await withSession([logIn], config, searchIn);
    assert.equal(search.verdict?.finding.invariant, 'oversold', searchSummary(search).en);
    const replay = (session) => session.replayTest(JSON.parse(readFileSync(test, 'utf8')));
    assert.equal((await withSession([logIn], config, replay)).verdict.outcome, 'violated');
  });

  itInFullSuite('repeats the runs if the login has expired', () => assertRepeated([logIn], { SESSIONS: 'expiring' }));

  itInFullSuite('repeats a login that works only once', () =>
    assertRepeated([{ ...logIn, perInstance: true }], { SESSIONS: 'once' }),
  );

  itInFullSuite('logs in again after a crash has erased the sessions', async () => {
    const before = [{ ...logIn, perInstance: true }];
    const tries = await pass(before, { SESSIONS: 'memory' }, { faults: ['drop-reply', 'crash'] });
    assert.ok(logins() < 2 * 2 * tries);
  });

  itInFullSuite("repeats steps that use the run's ID", () =>
    assertRepeated([{ ...logIn, json: { id: variable('run') } }]),
  );

  itInFullSuite('repeats steps if one has no visible result', () => assertRepeated([logIn, { send: 'POST /forget' }]));

  itInFullSuite('repeats the steps if the service has a job', () => assertRepeated([logIn], { JOB: 1 }));

  itInFullSuite('does not pass if a failure on the snapshot does not recur after the steps', async () => {
    const config = { env: { FIXED: 1, RARE: 1 }, faults: ['server-error'] };
    const { search } = await withSession([logIn], config, searchIn);
    assert.deepEqual([search.found, isComplete(search)], [false, false]);
    assert.match(JSON.stringify(search.untriedSituations), /failed in one run, but not when that run was repeated/);
  });

  itInFullSuite('repeats steps that call a test double', () =>
    assertRepeated(
      [logIn],
      { BANK_URL: variable('bank.url') },
      { services: { bank: { routes: { 'POST /accounts': { status: 201 } } } } },
    ),
  );
});
