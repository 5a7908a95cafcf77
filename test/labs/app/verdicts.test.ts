/** A pass must have tested something, and a violation is a finding even if it needs no fault. */
import assert from 'node:assert/strict';
import { readFileSync, writeFileSync } from 'node:fs';
import { runJobs } from '../../../src/break-my-service/session/jobs.ts';
import { readTest } from '../../../src/break-my-service/setup/service-file/saved-tests.ts';
import { readHistory } from '../../../src/common/history/read.ts';
import { isComplete } from '../../../src/common/protocol/search-result.ts';
import { searchSummary } from '../../../src/common/verdicts/search-summary.ts';
import { releaseAll } from '../../../src/servers/runtimes/cleanup/sweep.ts';
import { fixtureOptions, notOverdrawn, variable } from '../../support/app/fixture-service.ts';
import { itInFullSuite } from '../../support/full-suite.ts';
import { scratchFolder } from '../../support/scratch-folder.ts';

const post = (route, more = {}) => ({ send: `POST /${route}`, ...more });
const twice = (route, more) => [post(route, more), post(route, more)];
const outcome = { success: { '$.code': 0 } };
const wrapped = { WITH: 'code-in-body' };
const retried = { together: [post('pay', { retry: true })], noRows: { once: 'SELECT 1 FROM job HAVING count(*) > 1' } };
const wrongToken = { together: twice('private'), noRows: notOverdrawn };

describe('the verdicts of Break My Service', function () {
  this.timeout(600_000);
  const folder = scratchFolder();
  after(releaseAll);

  /** Returns each scenario's result or error, by name. */
  async function searchAll(config, scenarios, inspect = () => {}) {
    const results = {};
    const options = fixtureOptions(folder.path('.'), { ...config, scenarios });
    writeFileSync(options.app.path, options.app.json);
    await runJobs(options, Object.keys(scenarios), {
      async run(session, name) {
        results[name] = await session.search(name, { seconds: 1, extent: 'whole', seed: 1 });
        await inspect(session, results[name]);
      },
      failed(name, error) {
        results[name] = error;
      },
    });
    return results;
  }

  function assertError(result, message) {
    assert.equal(result.code, 'bad-app-file', result.search && searchSummary(result.search).en);
    assert.match(result.message, message);
  }

  function assertPassed({ search, message }) {
    assert.ok(search && !search.found && isComplete(search), message ?? searchSummary(search).en);
  }

  const faultsOf = ({ search }) => search.faults?.map(({ kind, side, command }) => `${kind} ${side} ${command}`);
  const english = (texts) => texts.map(({ en }) => en).join('\n');

  const proposing = (route, more) => ({ together: [post(route, { times: 2 })], proposed: {}, ...more });

  it('logs in with a script and Redis, and finds a race with the invariants that it proposes', async () => {
    const before = [
      post('login', { save: { issued: 'regex:"token":"(.+?)"' } }),
      { redis: `HSET session token ${variable('issued')} code 1234`, db: 2 },
      { redis: 'HGETALL session', db: 2, save: { token: '$.token' }, expect: { '$.code': '1234' } },
      { run: [process.execPath, '-p', 'console.error("noise"), JSON.stringify({ id: 7 })'], save: { id: '$.id' } },
    ];
    const headers = { Authorization: variable('token'), Cookie: 'session=s1' };
    const together = [post('private', { name: 'Buy', times: 2, headers, json: { user: variable('id') } })];
    const { buy } = await searchAll({ env: wrapped }, { buy: { before, together, proposed: {} } });
    const { finding, sentence, diagnosis } = buy.search?.verdict ?? assert.fail(buy.message);
    assert.match(
      sentence.en,
      /proposed invariant "account.balance \(id = 'ann'\) stays between 0 and 100".*: 2 of 2 requests succeeded, and balance should be at least 0, but was -100/,
    );
    assert.match(diagnosis.fault.en, /Buy/);
    assert.equal(finding.proposed, true);
    const saved = JSON.parse(readFileSync(folder.path('app.json'), 'utf8'));
    assert.deepEqual(saved.outcome, outcome);
    assert.deepEqual(Object.values(saved.scenarios.buy.proposed.responses), ['at most 1 2xx']);
  });

  itInFullSuite('proposes nothing for refused requests, and asks for a review after a pass', async () => {
    const results = await searchAll(
      { env: { ...wrapped, FIXED: 1 } },
      { refused: proposing('private'), spend: proposing('spend'), transfer: proposing('transfer') },
    );
    assertError(results.refused, /every response body reports a failure/);
    for (const result of [results.spend, results.transfer]) assertPassed(result);
    assert.match(english(results.transfer.notes), /^Review "proposed"/);
  });

  itInFullSuite('does not pass a scenario whose session exists on only one instance', async () => {
    const scenario = (perInstance) => ({
      before: [post('login', { save: { token: '$.token' }, perInstance })],
      together: twice('local', { headers: { Authorization: variable('token') } }),
      noRows: notOverdrawn,
    });
    const { once, each } = await searchAll({ faults: ['pause'] }, { once: scenario(false), each: scenario(true) });
    assertError(once, /works only on instance A.*B: 401/);
    assert.equal(each.search.verdict.finding.invariant, 'not overdrawn');
  });

  itInFullSuite('does not let a proposal hide the violation of an accepted invariant', async () => {
    const proposed = { noRows: { outdated: 'SELECT id FROM account' } };
    const { spend } = await searchAll({}, { spend: proposing('spend', { proposed, noRows: notOverdrawn }) });
    const { invariant, proposed: isProposed } = spend.search.verdict.finding;
    assert.deepEqual([invariant, isProposed], ['not overdrawn', undefined]);
  });

  itInFullSuite('checks later reads with the faults of each scenario', async () => {
    const after = [{ name: 'one winner', redis: 'GET winner', expect: { $: variable('count.200') } }];
    const scenario = { together: twice('redis-race'), after, faults: ['pause'] };
    const { race, missing, rejected } = await searchAll(
      {},
      {
        race: scenario,
        missing: { ...scenario, before: [{ redis: 'GET absent', save: { code: '$' } }] },
        rejected: { ...scenario, before: [{ redis: 'SETT a b' }] },
      },
    );
    assert.match(race.search.verdict.sentence.en, /"one winner".*GET winner returned "1" for \$, instead of 2/);
    assert.equal((await readTest(folder.path('.'), race.test)).expects, true);
    assertError(missing, /GET absent returned no value/);
    assertError(rejected, /SETT failed: ERR unknown command/);
    assertPassed((await searchAll({ env: { FIXED: 1 } }, { race: scenario })).race);
  });

  it('reads outcomes from the body, and gives each scenario its own verdict', async () => {
    const results = await searchAll(
      { env: wrapped, outcome, faults: ['pause', 'drop-reply'], settle: '200ms' },
      {
        wrongToken,
        serial: { together: [post('spend')], noRows: { untouched: 'SELECT id FROM account WHERE balance = 0' } },
        unwritten: { together: twice('pay'), noRows: notOverdrawn },
        retried,
        between: {
          together: twice('quote', { json: { id: variable('run') } }),
          noRows: { latest: 'SELECT * FROM account WHERE balance = 1' },
        },
        passes: { together: twice('transfer'), noRows: notOverdrawn },
      },
    );
    assertError(results.wrongToken, /refused every request \(POST \/private: 200 \{"code":401\}/);
    assertError(results.unwritten, /tested nothing.*"not overdrawn" reads account, which no run changed/);

    assert.deepEqual(faultsOf(results.serial), []);
    const { cause, summary } = results.serial.search.verdict;
    for (const { en } of [cause, summary.explanation]) assert.match(en, /Either the service or the invariant is wrong/);
    assert.deepEqual((await readHistory(results.serial.history)).history.events.at(-1).finding.rows.values, [['ann']]);

    assert.deepEqual(faultsOf(results.retried), ['drop-reply after INSERT INTO job']);
    assert.match(results.retried.search.verdict.diagnosis.reaction.en, /a failure \(200 with code 500\).*a retry/);
    assert.deepEqual(faultsOf(results.between), ['pause before UPDATE account']);

    assertPassed(results.passes);
  });

  itInFullSuite('does not pass a failure in the body that the file does not describe', async () => {
    const limited = { together: twice('private'), responses: { one: 'at most one 200 containing "code":0' } };
    const results = await searchAll(
      { env: wrapped, faults: ['pause', 'drop-reply'] },
      { wrongToken, limited, anyStatus: { together: twice('private'), responses: { ok: 'no 5xx' } }, retried },
    );
    assertError(results.wrongToken, /tested nothing.*\{"code":401\}.*"outcome"/s);
    assertError(results.limited, /no response ever matched/);
    assertError(results.anyStatus, /no run changed any data/);
    assert.ok(!isComplete(results.retried.search));
    assert.match(searchSummary(results.retried.search).en, /was not retried.*"outcome"/);
  });

  itInFullSuite('applies the outcome to setup requests and counts', async () => {
    const counted = `SELECT 1 FROM account WHERE id = 'bob' AND balance <> 100 + 100 * ${variable('count.2xx')}`;
    const results = await searchAll(
      { env: { ...wrapped, FIXED: 1 }, outcome, faults: ['pause'] },
      {
        setup: { before: [post('private')], together: twice('spend'), noRows: notOverdrawn },
        counts: { together: twice('spend'), noRows: { counted }, responses: { one: 'exactly one 409' } },
      },
    );
    assertError(results.setup, /POST \/private failed \(200 \{"code":401\}\)/);
    assertPassed(results.counts);
  });

  itInFullSuite('does not pass a scenario that fails, hangs, gets no fault or has no invariant', async () => {
    const results = await searchAll(
      { faults: ['pause'], requestTimeout: '1s' },
      {
        fails: { together: twice('swap', { mayRefuse: [500] }), noRows: notOverdrawn },
        hangs: { together: [post('hang')], noRows: notOverdrawn },
        alone: { together: [post('spend')], noRows: notOverdrawn },
        unchecked: { together: twice('spend') },
      },
    );
    assertError(results.fails, /no request succeeded.*500/);
    assertError(results.hangs, /no request succeeded.*timeout/);
    assertError(results.alone, /no fault could be injected/);
    assert.ok(!isComplete(results.unchecked.search));
  });

  for (const server of ['postgres', 'mariadb']) {
    itInFullSuite(`sees writes through a trigger and reads through a view on ${server}`, async () => {
      const insert = 'INSERT INTO job VALUES (concat(NEW.id, NEW.balance))';
      const trigger = 'CREATE TRIGGER audit AFTER UPDATE ON account FOR EACH ROW';
      const sql = await folder.write(
        'more.sql',
        `CREATE VIEW overdrawn AS SELECT id FROM account WHERE balance < 0; CREATE TABLE unused (id integer);
        ${server === 'mariadb' ? `${trigger} ${insert}` : `CREATE FUNCTION audit() RETURNS trigger LANGUAGE plpgsql AS $$ BEGIN ${insert}; RETURN NEW; END $$; ${trigger} EXECUTE FUNCTION audit()`}`,
      );
      const { prepare } = fixtureOptions('.', {}).app.config;
      const together = twice('transfer');
      const results = await searchAll(
        { servers: [server], prepare: [...prepare, { sql }], faults: ['pause'] },
        {
          view: { together, noRows: { view: 'SELECT * FROM overdrawn', unused: 'SELECT * FROM unused' } },
          trigger: { together, noRows: { trigger: "SELECT * FROM job WHERE id = ''" } },
          unused: { together, noRows: { unused: "SELECT * FROM unused WHERE 'account' <> ''" } },
        },
      );
      assertPassed(results.view);
      assert.match(english(results.view.notes), /^Not tested: the invariant "unused"/);
      assertPassed(results.trigger);
      assertError(results.unused, /reads unused, which no run changed/);
    });
  }

  itInFullSuite('reports background work that races without a fault', () =>
    searchAll(
      { env: { WITH: 'slow-poller' }, faults: ['pause'] },
      { one: { together: [post('enqueue')], noRows: { once: 'SELECT * FROM account WHERE balance > 110' } } },
      async (session, result) => {
        assert.deepEqual(faultsOf(result), []);
        assert.match(
          result.search.verdict.cause.en,
          /Background work in both . and . got the same result from SELECT FROM job/,
        );
        assert.match(result.search.verdict.line.file, /service\.mjs$/);
        const test = await readTest(folder.path('.'), result.test);
        assert.equal((await session.replayTest(test)).verdict.outcome, 'violated');
      },
    ).then(({ one }) => assert.ok(one.search.found)),
  );

  itInFullSuite('starts again after a scenario has made a reset impossible', async () => {
    const sql = await folder.write(
      'alter.sql',
      'UPDATE account SET balance = 7; ALTER TABLE account ADD CHECK (balance < 50)',
    );
    const results = await searchAll(
      { faults: ['pause'] },
      {
        alters: { before: [{ sql }], together: twice('transfer'), noRows: notOverdrawn },
        races: { together: twice('spend'), noRows: notOverdrawn },
      },
    );
    assert.equal(results.alters.code, 'app-reset-failed');
    assert.ok(results.races.search.found);
  });
});
