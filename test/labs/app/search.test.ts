/** Each test needs one mechanism of Break My Service. The full suite also searches the fixed version of every route. */
import assert from 'node:assert/strict';
import { withAppSession } from '../../../src/break-my-service/session/session.ts';
import { readTest } from '../../../src/break-my-service/setup/service-file/saved-tests.ts';
import { formatAppSearch } from '../../../src/cli/output/app-result.ts';
import { readHistory } from '../../../src/common/history/read.ts';
import { isComplete } from '../../../src/common/protocol/search-result.ts';
import { searchSummary } from '../../../src/common/verdicts/search-summary.ts';
import { releaseAll } from '../../../src/servers/runtimes/cleanup/sweep.ts';
import { fixtureOptions, notOverdrawn, serviceCommand, variable } from '../../support/app/fixture-service.ts';
import { itInFullSuite } from '../../support/full-suite.ts';
import { scratchFolder } from '../../support/scratch-folder.ts';

const conserved = { conserved: 'SELECT sum(balance) AS total FROM account HAVING sum(balance) <> 200' };
const post = (route, more = {}) => ({ send: `POST /${route}`, ...more });
const twice = (route) => ({ together: [post(route), post(route)], noRows: notOverdrawn });
const once = (route) => ({ together: [post(route)], noRows: conserved });
const swaps = {
  together: [post('swap', { json: ['ann', 'bob'] }), post('swap', { json: ['bob', 'ann'] })],
  noRows: conserved,
};
const authorized = post('private', {
  headers: { Authorization: variable('token'), Cookie: `session=${variable('session')}` },
  json: { user: variable('user') },
});
const race = { faults: ['pause after SELECT FROM account'], lab: 'locks-and-transactions' };
const expiry = { faults: ['skip-time after SELECT FROM account'], lab: 'lease-pause' };
const lostJob = { scenario: once('enqueue'), faults: ['crash after DELETE FROM job'], lab: 'local-message-table' };

const bugs = {
  'a race behind a login, through a response condition': {
    ...race,
    scenario: {
      before: [post('login', { save: { token: '$.token', user: '$.users[0].id', session: 'cookie:session' } })],
      together: [authorized, authorized, authorized],
      responses: { 'one winner': 'exactly one 200' },
    },
    requests: 2,
  },
  'a crash between two writes': {
    scenario: once('transfer'),
    config: { faults: ['crash'] },
    faults: ['crash after UPDATE account'],
    lab: 'local-message-table',
  },
  'a retry after a lost reply': {
    scenario: {
      together: [post('pay', { retry: true })],
      noRows: { once: `SELECT count(*) FROM job HAVING count(*) <> ${variable('count.2xx')}` },
    },
    faults: ['drop-reply after INSERT INTO job'],
    lab: 'idempotency',
  },
  'a Redis lease that expires': {
    ...expiry,
    scenario: twice('locked'),
    config: { servers: ['redis'], faults: ['pause', 'skip-time'] },
  },
};

const moreBugs = {
  'a job that a worker loses': { ...lostJob, config: { workers: [[...serviceCommand, 'worker']], faults: ['crash'] } },
  'a race at the end of a request of 50 commands': { ...race, scenario: twice('long') },
  'a race on Redis': {
    scenario: { ...twice('redis-race'), responses: { 'one winner': 'at most one 200' } },
    config: { servers: ['redis'] },
    faults: ['pause after GET winner'],
    lab: 'redis-lock',
  },
  'a response that precedes its commit': {
    scenario: {
      together: [post('respond-early')],
      noRows: { stored: `SELECT count(*) FROM job HAVING count(*) < ${variable('count.200')}` },
    },
    config: { faults: ['crash'] },
    faults: ['crash before COMMIT'],
    lab: 'local-message-table',
  },
  'a race on MariaDB': { ...race, scenario: twice('spend'), config: { servers: ['mariadb'] } },
  'a race through a command': {
    ...race,
    scenario: {
      together: twice('spend').together,
      commands: {
        'one winner': [
          process.execPath,
          '-e',
          'assert(JSON.parse(process.env.DLAB_RESPONSES).some((one) => one.status !== 200))',
        ],
      },
    },
  },
  'a job that a background thread loses': { ...lostJob, config: { env: { WITH: 'poller' }, faults: ['crash'] } },
  'a lease that is released after the response': {
    ...expiry,
    scenario: twice('unlock-late'),
    config: { servers: ['redis'] },
  },
  'a ZooKeeper session that expires': { ...expiry, scenario: twice('znode'), config: { servers: ['zookeeper'] } },
  'a deadlock that ends in a 5xx': { ...race, scenario: swaps, faults: ['pause after UPDATE account'] },
  'a race in a service that caches in memory': {
    ...race,
    scenario: { together: [1, 2].map((id) => post('cached', { json: { id } })), noRows: notOverdrawn },
  },
};

describe('Break My Service', function () {
  this.timeout(600_000);
  const folder = scratchFolder();
  after(releaseAll);

  const withSession = (scenario, config, use) =>
    withAppSession(fixtureOptions(folder.path('.'), { ...config, scenarios: { one: scenario } }), use);
  const searchIn = (session) => session.search('one', { seconds: 1, extent: 'whole', seed: 1 });
  const search = (scenario, config = {}) => withSession(scenario, config, searchIn);
  const faultsOf = ({ search }) => search.faults?.map(({ kind, side, command }) => `${kind} ${side} ${command}`);

  function assertPassed({ search, warnings }, expectedWarnings = []) {
    assert.ok(!search.found && isComplete(search), searchSummary(search).en);
    const outcomes = search.places
      .filter(({ during }) => during !== 'background')
      .flatMap(({ trials }) => trials.map(({ outcome }) => outcome));
    assert.deepEqual([...new Set(outcomes)], ['holds']);
    assert.deepEqual([...new Set(warnings.map(({ name }) => name))].sort(), expectedWarnings, JSON.stringify(warnings));
  }

  for (const [title, { scenario, config, faults, lab, requests }] of Object.entries({ ...bugs, ...moreBugs })) {
    (title in bugs ? it : itInFullSuite)(`finds and replays ${title}`, () =>
      withSession(scenario, config, async (session) => {
        const result = await searchIn(session);
        assert.deepEqual(faultsOf(result), faults, searchSummary(result.search).en);
        const { finding, line } = result.search.verdict;
        assert.equal(finding.lesson.lab, lab);
        assert.match(line.file, /service\.mjs$/);
        assert.ok(!result.warnings.some(({ name }) => name === 'expired-while-held'));
        assert.equal((await readHistory(result.history)).history.events.at(-1).finding.invariant, finding.invariant);
        const test = await readTest(folder.path('.'), result.test);
        if (requests) assert.equal(test.order.length, requests);
        assert.equal((await session.replayTest(test)).verdict.outcome, 'violated');
      }),
    );

    itInFullSuite(`passes the fix for ${title}`, async () => {
      assertPassed(await search(scenario, { ...config, faults: undefined, env: { ...config?.env, FIXED: 1 } }));
    });
  }

  it('finds a race that needs two pauses', async () => {
    const scenario = { together: [post('volunteer'), post('volunteer')], responses: { progress: 'at least one 200' } };
    assert.equal(faultsOf(await search(scenario, { faults: ['pause'] }))?.length, 2);
  });

  itInFullSuite("does not mistake a check command's requests for background work", async () => {
    const commands = {
      reachable: [process.execPath, '-e', `fetch('http://127.0.0.1:${variable('port')}/pay', { method: 'POST' })`],
    };
    const { search: result } = await search({ together: [post('spend')], commands }, { faults: ['drop-reply'] });
    assert.deepEqual([...new Set(result.places.map(({ during }) => during))], ['POST /spend']);
  });

  itInFullSuite('passes a 5xx that the file allows, and fails its advisory warning with --strict', async () => {
    const result = await search(swaps, { faults: ['pause'], allow: ['5xx'] });
    assertPassed(result, ['deadlock']);
    const statuses = [false, true].map((strict) => formatAppSearch({ app: '', catalogue: [], strict }, result).status);
    assert.deepEqual(statuses, ['passed', 'failed']);
  });

  itInFullSuite('does not report damage that the service repairs at startup', async () => {
    assertPassed(await search(once('recoverable'), { env: { FIXED: 1, WITH: 'recovery' }, faults: ['crash'] }));
  });

  it('fails a regression test whose statement was rewritten without fixing the bug', () =>
    withSession(twice('spend'), {}, async (session) => {
      const fault = {
        fault: 'pause',
        request: 1,
        side: 'after',
        server: 'postgres',
        statement: 'SELECT old',
        occurrence: 1,
      };
      const test = { scenario: 'one', order: [1, 2], faults: [fault] };
      assert.equal((await session.replayCase(test)).verdict.outcome, 'unknown');
      assert.deepEqual((await session.replayTest(test)).verdict.finding.rows.values, [['ann', '-100']]);
      await assert.rejects(session.replayTest({ ...test, scenario: 'gone' }), /request 2 of the scenario "gone"/);
    }));

  itInFullSuite('does not pass a regression test whose scenario has no invariant left', () =>
    withSession({ together: twice('spend').together, proposed: {} }, {}, async (session) => {
      const test = { scenario: 'one', order: [1, 2], faults: [], invariant: 'deleted' };
      const { verdict, history } = await session.replayTest(test);
      assert.equal(verdict.outcome, 'unknown');
      assert.match(verdict.sentence.en, /nothing was checked/);
      assert.equal((await readHistory(history)).history.events.at(-1).outcome, 'unknown');
      assert.equal((await session.replayCase(test)).verdict.outcome, 'unknown');
    }),
  );

  itInFullSuite("keeps a spare's startup writes out of the runs", async () => {
    const scenario = { ...twice('long'), responses: { 'one winner': 'exactly one 200' } };
    assertPassed(await search(scenario, { env: { FIXED: 1, WITH: 'seeding' }, faults: ['pause', 'crash'] }));
  });

  itInFullSuite('replaces an instance that exits after a lost reply, and skips ignored tables', async () => {
    const result = await search(twice('long'), { env: { FIXED: 1, WITH: 'unhandled-errors' }, ignore: ['job'] });
    assertPassed(result, ['process-exited']);
    assert.ok(!result.search.places.some(({ command }) => command.includes('job')));
  });

  itInFullSuite('restarts an instance that never reconnects', async () => {
    const scenario = { together: [post('transfer'), post('transfer')], noRows: notOverdrawn };
    assertPassed(await search(scenario, { env: { WITH: 'one-connection' } }));
  });

  itInFullSuite('waits until a restarted worker polls again', async () => {
    const config = {
      env: { FIXED: 1, WITH: 'slow-start' },
      workers: [[...serviceCommand, 'worker']],
      faults: ['crash'],
    };
    assertPassed(await search(once('enqueue'), config));
  });

  itInFullSuite('fails a request that never responds', async () => {
    const scenario = { together: [post('hang'), post('spend')], noRows: notOverdrawn };
    const { search: result } = await search(scenario, { requestTimeout: '1s', faults: ['pause'] });
    assert.deepEqual([result.verdict?.finding.invariant, result.playbacks?.failed], ['no-response', 2]);
  });
});
