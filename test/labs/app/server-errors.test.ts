import assert from 'node:assert/strict';
import { withAppSession } from '../../../src/break-my-service/session/session.ts';
import { readTest } from '../../../src/break-my-service/setup/service-file/saved-tests.ts';
import { formatAppSearch } from '../../../src/cli/output/app-result.ts';
import { readHistory } from '../../../src/common/history/read.ts';
import { isComplete } from '../../../src/common/protocol/search-result.ts';
import { headlineOf } from '../../../src/common/verdicts/headline.ts';
import { searchSummary } from '../../../src/common/verdicts/search-summary.ts';
import { releaseAll } from '../../../src/servers/runtimes/cleanup/sweep.ts';
import { fixtureOptions, notOverdrawn, serviceCommand, variable } from '../../support/app/fixture-service.ts';
import { itInFullSuite } from '../../support/full-suite.ts';
import { scratchFolder } from '../../support/scratch-folder.ts';

const credit = (json = {}) => ({
  together: [{ send: 'POST /credit', json }],
  noRows: { credited: `SELECT * FROM account WHERE id = 'bob' AND balance <> 100 + 10 * ${variable('count.200')}` },
});
const twice = (route, json = {}) => ({
  together: [1, 2].map(() => ({ send: `POST /${route}`, json })),
  responses: { 'one winner': 'at most one 200' },
});

describe('server errors in Break My Service', function () {
  this.timeout(600_000);
  const folder = scratchFolder();
  after(releaseAll);

  const withSession = (config, use) =>
    withAppSession(
      fixtureOptions(folder.path('.'), {
        faults: ['server-error'],
        failOn: ['warnings'],
        ...config,
      }),
      use,
    );
  const search = (session, scenario) => session.search(scenario, { seconds: 1, extent: 'whole', seed: 1 });

  /** Asserts that the search passed, and returns the errors that it injected at each command. */
  function passedErrors({ search }) {
    assert.ok(!search.found && isComplete(search), searchSummary(search).en);
    return search.places.map(({ command, trials, behind }) => {
      const codes = trials.filter(({ outcome }) => outcome === 'holds').map(({ name }) => name.replace('error-', ''));
      return `${behind ? 'then ' : ''}${command}: ${codes.join(' ')}`;
    });
  }

  async function assertFoundAndFixed(session, error) {
    const result = await search(session, 'buggy');
    assert.partialDeepStrictEqual(result.search.faults, [{ kind: 'server-error', error }]);
    const test = await readTest(folder.path('.'), result.test);
    assert.equal((await session.replayTest(test)).verdict.outcome, 'violated');
    assert.equal((await session.replayTest({ ...test, scenario: 'fixed' })).verdict.outcome, 'holds');
    return result;
  }

  it('finds an ignored deadlock, and passes a service that retries the transaction', () =>
    withSession({ scenarios: { buggy: credit({ ignores: '40P01' }), fixed: credit() } }, async (session) => {
      const result = await assertFoundAndFixed(session, '40P01');
      const { verdict } = result.search;
      assert.deepEqual(verdict.finding.rows.values, [['bob', '100']]);
      assert.match(verdict.diagnosis.fault.en, /40P01 \(deadlock detected\) for UPDATE account/);
      assert.match(verdict.diagnosis.reaction.en, /COMMIT into a rollback/);
      assert.match(verdict.diagnosis.advice['zh-cn'], /重试整个事务/);
      const { json, message, lines } = formatAppSearch({ app: 'app.json', catalogue: [] }, result);
      const inPanel = headlineOf((await readHistory(result.history)).history.events.at(-1));
      assert.ok(Object.values(inPanel).includes(json.headline));
      assert.ok(message.startsWith(json.headline) && lines[1].trim() === json.headline);

      const fixed = await search(session, 'fixed');
      assert.deepEqual(passedErrors(fixed), [
        'UPDATE account: 40P01 57014',
        'COMMIT: 57P01',
        'then UPDATE account #2: 40P01 57014',
      ]);
      const { history } = await readHistory((await session.replayCase(fixed.cases[1][0])).history);
      assert.ok(history.events.some(({ error }) => /terminating connection/.test(error)));
    }));

  itInFullSuite('injects a serialization failure only at an isolation level that allows it', () => {
    const scenarios = {
      buggy: credit({ ignores: '40001', serializable: true }),
      fixed: credit({ serializable: true }),
      harmless: credit({ ignores: '40001' }),
    };
    return withSession({ scenarios }, async (session) => {
      const { test } = await assertFoundAndFixed(session, '40001');
      assert.ok(passedErrors(await search(session, 'fixed')).includes('COMMIT: 40001 57P01'));
      passedErrors(await search(session, 'harmless'));
      const impossible = { ...(await readTest(folder.path('.'), test)), scenario: 'harmless' };
      assert.equal((await session.replayCase(impossible)).verdict.name, 'fault-not-injected');
    });
  });

  itInFullSuite('injects the errors of MariaDB', () =>
    withSession(
      { servers: ['mariadb'], scenarios: { buggy: credit({ ignores: 1213 }), fixed: credit() } },
      async (session) => {
        await assertFoundAndFixed(session, '1213');
        assert.deepEqual(passedErrors(await search(session, 'fixed')), ['UPDATE account: 1213 1205', 'COMMIT: 1927']);
      },
    ),
  );

  itInFullSuite('injects the errors of Redis, also into an uncached script and the release of a lock', () => {
    const scenarios = {
      buggy: twice('claim', { failsOpen: true }),
      fixed: twice('claim'),
      lock: { ...twice('locked'), noRows: notOverdrawn },
    };
    return withSession({ servers: ['redis'], scenarios }, async (session) => {
      await assertFoundAndFixed(session, 'READONLY');
      assert.deepEqual(passedErrors(await search(session, 'fixed')), ['EVAL winner: READONLY']);
      assert.ok(passedErrors(await search(session, 'lock')).includes('EVAL lock:ann: READONLY'));
    });
  });

  itInFullSuite('passes a worker that rolls back and polls again', () => {
    const noRows = { conserved: 'SELECT sum(balance) FROM account HAVING sum(balance) <> 200' };
    const scenarios = { job: { together: [{ send: 'POST /enqueue' }], noRows } };
    return withSession({ scenarios, env: { FIXED: 1 }, workers: [[...serviceCommand, 'worker']] }, async (session) => {
      assert.ok(passedErrors(await search(session, 'job')).includes('UPDATE account: 40P01 57014'));
    });
  });

  itInFullSuite('injects errors by default', () => {
    const stored = `SELECT * FROM account WHERE id = 'bob' AND balance < 100 + 10 * ${variable('count.200')}`;
    const one = { ...credit({ ignores: '57014' }), noRows: { stored } };
    return withSession({ faults: undefined, failOn: undefined, scenarios: { one } }, async (session) => {
      const { faults } = (await search(session, 'one')).search;
      assert.partialDeepStrictEqual(faults, [{ kind: 'server-error', error: '57014' }]);
    });
  });
});
