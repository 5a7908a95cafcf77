import assert from 'node:assert/strict';
import { existsSync, readFileSync } from 'node:fs';
import { withAppSession } from '../../../src/break-my-service/session/session.ts';
import { releaseAll } from '../../../src/servers/runtimes/cleanup/sweep.ts';
import { fixtureOptions } from '../../support/app/fixture-service.ts';
import { recordsFolder } from '../../support/app/records-folder.ts';
import { withoutFence } from '../../support/app/without-fence.ts';
import { itInFullSuite } from '../../support/full-suite.ts';
import { stillRunning, treeOf } from '../../support/processes.ts';
import { scratchFolder } from '../../support/scratch-folder.ts';

const node = (code) => [process.execPath, '-e', code];
const scenario = (fields) => ({ scenarios: { spend: { together: [{ send: 'POST /spend' }], ...fields } } });

describe('Break My Service with a wrong setup', function () {
  this.timeout(300_000);
  const folder = scratchFolder();
  const records = recordsFolder();
  after(releaseAll);

  const search = (config, more = {}) =>
    withAppSession({ ...fixtureOptions(folder.path('.'), config), ...more }, (session) =>
      session.search('spend', { seconds: 60, extent: 'whole' }),
    );

  async function assertStopsEarly(config, code, message) {
    await assert.rejects(search(config), { code, message });
    assert.ok(!existsSync(records.path('requests.log')), 'The service received a scenario request.');
  }

  it('sends no request if an unfenced service connects to only one of its servers', () =>
    withoutFence(folder, () =>
      assertStopsEarly(
        { ready: 'GET /live', servers: ['redis'], unfenced: ['node'] },
        'app-not-connected',
        /did not connect to Postgres through/,
      ),
    ));

  it('sends no request and runs no further step if a migration does not connect', async () => {
    const prepare = [{ build: node('0') }, { run: node('1') }, { build: node('fs.writeFileSync("later", "")') }];
    await assertStopsEarly({ prepare }, 'app-not-connected', /-e 1" did not connect/);
    assert.ok(!existsSync(folder.path('later')));
  });

  it('shows the output of a failed start, without passwords', async () => {
    const start = node('console.error("cannot use", process.env.DATABASE_URL, process.env.API_KEY); process.exit(3)');
    await assert.rejects(search({ start, env: { API_KEY: 'made-up-key-51' } }), ({ code, message }) => {
      assert.equal(code, 'app-start-failed');
      assert.match(message, /exited with code 3\.\ncannot use postgresql:/);
      assert.doesNotMatch(message, /[\da-f]{32}|made-up-key-51/);
      return true;
    });
  });

  it('returns partial results and stops every process when it is canceled', async () => {
    const controller = new AbortController();
    let started = [];
    const progress = ({ en }) => {
      if (!en.includes('A crashes')) return;
      started = treeOf(process.pid).filter(({ command }) => command.includes('service.mjs'));
      controller.abort(new Error('canceled'));
    };
    const result = await search({ env: { FIXED: 1 } }, { signal: controller.signal, progress });
    assert.ok(result.interrupted && result.search.tries > 1);
    assert.ok(started.length > 2, 'No spare was running.');
    assert.deepEqual(stillRunning(started), []);
  });

  itInFullSuite('accepts a lazy connection only if the first run opens it', async () => {
    const lazy = { ready: 'GET /live' };
    await assert.rejects(search({ ...lazy, ...scenario({ together: [{ send: 'POST /none' }] }) }), {
      code: 'app-not-connected',
    });
    assert.equal(readFileSync(records.path('requests.log'), 'utf8'), '/none\n');
    assert.ok((await search(lazy)).search.found);
  });

  it('asks once about the unconnected servers of an unfenced service, and reaches a verdict if one stays unused', async () => {
    await folder.write('app.json', '{}');
    const questions = [];
    const confirm = async ({ en }) => {
      assert.ok(!existsSync(records.path('requests.log')), 'The service received a scenario request.');
      return questions.push(en) > 0;
    };
    const config = { ready: 'GET /live', servers: ['redis'], env: { REDIS_URL: '' }, unfenced: ['node'] };
    const result = await withoutFence(folder, () => search(config, { confirm }));
    assert.match(questions.join(), /^The service has not connected to Redis and Postgres yet[^,]*$/);
    assert.deepEqual(JSON.parse(readFileSync(folder.path('app.json'), 'utf8')), { lazy: ['redis', 'postgres'] });
    assert.ok(result.search.found);
  });

  for (const [title, config, code, message] of [
    ['a missing executable', { start: 'no-such-program' }, 'app-start-failed', /no-such-program was not found/],
    ['a wrong readiness path', { ready: 'GET /nope' }, 'app-start-failed', /GET \/nope failed \(404 Cannot GET/],
    [
      'a closed port',
      { start: node('setTimeout(() => {}, 6e4)'), startTimeout: '1s' },
      'app-start-failed',
      /nothing is listening/,
    ],
    [
      'a failed migration',
      { prepare: [{ run: node('throw new Error("no " + "table")') }] },
      'app-prepare-failed',
      /Error: no table/,
    ],
    ['a missing SQL file', { prepare: [{ sql: 'none.sql' }] }, 'bad-app-file', /cannot read none\.sql/],
    ['a wrong path', scenario({ together: [{ send: 'POST /none' }] }), 'bad-app-file', /refused every request/],
    ['a wrong query', scenario({ noRows: { q: 'SELECT * FROM none' } }), 'bad-app-file', /the query "q" failed/],
    ['a query that writes', scenario({ noRows: { q: 'DELETE FROM job' } }), 'bad-app-file', /read-only/],
    [
      'a missing value',
      scenario({ before: [{ send: 'POST /login', save: { a: '$.b' } }] }),
      'bad-app-file',
      /has no \$\.b/,
    ],
  ]) {
    itInFullSuite(`explains ${title}`, () => assert.rejects(search(config), { code, message }));
  }
});
