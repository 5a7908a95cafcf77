import assert from 'node:assert/strict';
import { readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { withAppSession } from '../../../src/break-my-service/session/session.ts';
import { isComplete } from '../../../src/common/protocol/search-result.ts';
import { releaseAll } from '../../../src/servers/runtimes/cleanup/sweep.ts';
import { fixtureOptions, variable } from '../../support/app/fixture-service.ts';
import { itInFullSuite } from '../../support/full-suite.ts';
import { scratchFolder } from '../../support/scratch-folder.ts';

const start = [process.execPath, join(import.meta.dirname, '../../fixtures/app/call-faults.mjs')];
const agree = 'SELECT * FROM orders LEFT JOIN hold ON true WHERE accepted::int <> coalesce(units, 0)';
const order = (query, faults?) => ({ together: [{ send: `POST /order?${query}` }], noRows: { agree }, faults });
const limits = { seconds: 1, extent: 'whole', seed: 1 } as const;
const trialsAt = ({ search }, label) =>
  search.places.filter(({ command }) => command === label).flatMap(({ trials }) => trials);

describe('faults at calls between services', function () {
  this.timeout(300_000);
  const folder = scratchFolder();
  after(releaseAll);

  const withServices = (scenarios, use, stock = {}) =>
    withAppSession(
      fixtureOptions(folder.path('.'), {
        start,
        ready: undefined,
        prepare: [],
        services: { stock: { start, ...stock } },
        env: { DATABASE_URL: variable('postgres.url'), STOCK_URL: variable('stock.url') },
        scenarios,
      }),
      use,
    );

  it('deliver a call after its compensation, and record the SQL under each call', () =>
    withServices({ late: order('release&timeout', ['late-request']) }, async (session) => {
      const { search, history, test } = await session.search('late', limits);
      assert.equal(search.verdict.finding.lesson.lab, 'tcc');
      const lines = (await readFile(history, 'utf8')).trim().split('\n');
      const invokes = lines.map((line) => JSON.parse(line)).filter(({ type }) => type === 'invoke');
      const chain = (one) => (one ? [...chain(invokes.find(({ op }) => op === one.parent)), one.operation] : []);
      assert.deepEqual(
        invokes.filter(({ process, service }) => process === 'stock' && service).map((one) => chain(one).slice(1)),
        ['release', 'reserve'].map((step) => [`call POST /${step}`, `POST /${step}`, 'postgres.query']),
      );
      const { verdict } = await session.replayTest(JSON.parse(await readFile(test, 'utf8')));
      assert.equal(verdict.outcome, 'violated');
    }));

  itInFullSuite('expose a bug with each kind of fault', () => {
    const scenarios = {
      'drop-reply': order('', ['drop-reply']),
      'drop-request': order('careless', ['drop-request']),
      unavailable: order('careless', ['unavailable']),
      duplicate: order('', ['duplicate']),
      crash: order('', ['crash']),
      pause: { together: [{ send: 'POST /last', times: 2 }], noRows: { once: 'SELECT * FROM hold WHERE units > 1' } },
    };
    return withServices(scenarios, async (session) => {
      for (const kind of Object.keys(scenarios)) {
        const { faults, playbacks } = (await session.search(kind, limits)).search;
        const target = kind === 'crash' || kind === 'pause' ? 'stock' : 'A';
        assert.deepEqual([faults[0].kind, faults[0].target, playbacks.failed], [kind, target, playbacks.of]);
      }
    });
  });

  itInFullSuite('pass a fenced compensation only if it is retried', () => {
    const scenarios = { once: order('release&timeout&fence'), fixed: order('release&retry&timeout&fence') };
    return withServices(scenarios, async (session) => {
      assert.equal((await session.search('once', limits)).search.faults.length, 2);
      const result = await session.search('fixed', limits);
      assert.ok(!result.search.found && isComplete(result.search));
      assert.deepEqual(
        trialsAt(result, 'POST /reserve').map(({ name, outcome }) => outcome === 'holds' && name),
        [
          'dies',
          'requests-lost',
          'unavailable',
          'gateway-error',
          'late-delivery',
          'answer-lost',
          'dies',
          'callee-crash',
        ],
      );
      assert.ok(trialsAt(result, 'POST /release').some(({ outcome }) => outcome === 'holds'));
    });
  });

  itInFullSuite('deliver a call late, after a 504, if its caller never gives up', async () => {
    const scenarios = {
      waits: order('release', ['late-request']),
      fenced: order('release&fence', ['late-request', 'slow-callee']),
    };
    const found = await withServices(scenarios, async (session) => {
      const result = await session.search('fenced', limits);
      assert.ok(!result.search.found && isComplete(result.search));
      assert.deepEqual(trialsAt(result, 'POST /reserve'), [{ name: 'late-delivery', outcome: 'holds' }]);
      return session.search('waits', limits);
    });
    assert.equal(found.search.faults[0].kind, 'late-request');
    assert.match(found.search.verdict.diagnosis.reaction.en, /504/);
    for (const stock of [{}, { gatewayTimeout: '50ms' }]) {
      const saved = JSON.parse(await readFile(found.test, 'utf8'));
      const { verdict } = await withServices(scenarios, (session) => session.replayTest(saved), stock);
      assert.equal(verdict.outcome, 'violated');
    }
  });
});
