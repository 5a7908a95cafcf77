/** Proposals do not approve a bug, and a failure in a 2xx body is no false alarm. */
import assert from 'node:assert/strict';
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { unreachedLimit } from '../../../src/break-my-service/search/proposals/unreached-limit.ts';
import { withAppSession } from '../../../src/break-my-service/session/session.ts';
import { acceptProposals } from '../../../src/break-my-service/setup/service-file/accept.ts';
import { editJson } from '../../../src/break-my-service/setup/service-file/edit.ts';
import { isComplete } from '../../../src/common/protocol/search-result.ts';
import { searchSummary } from '../../../src/common/verdicts/search-summary.ts';
import { releaseAll } from '../../../src/servers/runtimes/cleanup/sweep.ts';
import { fixtureOptions, variable } from '../../support/app/fixture-service.ts';
import { itInFullSuite } from '../../support/full-suite.ts';
import { scratchFolder } from '../../support/scratch-folder.ts';

const fixture = (name) => join(import.meta.dirname, '../../fixtures/app', name);
const take = (n) => `UPDATE item SET stock = stock - ${n} WHERE id = 1`;
const takeIfLeft = (n) => ({ require: `${take(n)} AND stock >= ${n}` });
const order = "INSERT INTO orders (item_id, status) VALUES (1, 'placed')";
const debit = 'INSERT INTO ledger (amount) VALUES (-5)';
const twice = (json, path = '/') => [{ send: `POST ${path}`, json, times: 2 }];
const proposing = (json, path) => ({ together: twice(json, path), proposed: {} });

describe('the questions of Break My Service', function () {
  this.timeout(600_000);
  const folder = scratchFolder();
  after(releaseAll);

  function session(scenarios, { server = 'postgres', ...config }, use) {
    const options = fixtureOptions(folder.path('.'), {
      start: [process.execPath, fixture('writes.mjs')],
      env: { DATABASE_URL: variable(`${server}.url`), BANK_URL: variable('bank.url') },
      ready: undefined,
      prepare: [{ sql: fixture('writes.sql') }],
      services: { bank: { routes: { 'POST /charges': {} } } },
      faults: ['pause'],
      settle: '20ms',
      scenarios,
      ...config,
    });
    writeFileSync(options.app.path, options.app.json);
    return withAppSession(options, use);
  }

  /** Searches each scenario, and matches its result against a pattern. */
  function expectAll(cases, config = {}) {
    const scenarios = Object.fromEntries(Object.entries(cases).map(([name, [scenario]]) => [name, scenario]));
    return session(scenarios, config, async (one) => {
      for (const [name, [, expected]] of Object.entries(cases)) {
        const { search } = await one.search(name, { seconds: 1, extent: 'whole', seed: 1 });
        const { finding, sentence } = search.verdict ?? {};
        const other = isComplete(search) ? 'passed' : `undecided: ${searchSummary(search).en}`;
        assert.match(finding ? `${finding.proposed ? 'asked' : 'failed'}: ${sentence.en}` : other, expected);
      }
    });
  }

  const saved = () => readFileSync(folder.path('app.json'), 'utf8');
  const accepted = (json) => JSON.parse(editJson(json, acceptProposals({ json }).edits)).scenarios;

  it('asks about a negative stock until the user answers', async () => {
    const question = /^asked.*"item.stock never falls.*2 of 2 .* at least 0, but was -10\. Is that intended\? If so/;
    await expectAll({ buy: [proposing([take(10)]), question] });
    const [bug, intended] = [accepted(saved()).buy, JSON.parse(saved()).scenarios.buy];
    delete intended.proposed.noRows['item.stock never falls below zero'];
    await expectAll({
      bug: [bug, /^failed.*stock should be at least 0, but was -10\.$/],
      fixed: [{ ...bug, together: twice([takeIfLeft(10)]) }, /^passed/],
      intended: [intended, /^passed/],
    });
  });

  for (const server of ['postgres', 'mariadb']) {
    itInFullSuite(`asks about a repeated charge and a stock that stays at 1 on ${server}`, async () => {
      const [read, before] = ['SELECT stock FROM item WHERE id = 1', [{ send: 'POST /', json: [take(9)] }]];
      const both = /^asked.*at most 1, but was 2.*delete "the number of rows in ledger.* and "a repeated request/;
      const cases = {
        pay: [proposing([debit, { call: '/charges' }], '/orders/1/pay'), both],
        stuck: [{ ...proposing([read, order]), before }, /^asked.*last 1 of item.stock.*but got 2/],
        purchases: [proposing([{ atomic: [take(1), debit] }, { call: '/charges' }], '/items/1/buy'), /^passed/],
      };
      await expectAll(cases, { server });
      const { pay, stuck } = accepted(saved());
      const once = 'INSERT INTO ledger (amount) SELECT -5 FROM card WHERE NOT spent';
      const spend = { require: 'UPDATE card SET spent = true WHERE NOT spent' };
      const idempotent = [{ attempt: [spend, debit, { call: '/charges' }], otherwise: [once] }];
      const answers = {
        bug: [pay, /^failed/],
        idempotent: [{ ...pay, together: twice(idempotent, '/orders/1/pay') }, /^passed/],
        soldOut: [{ ...stuck, together: twice([takeIfLeft(1), order]) }, /^passed/],
      };
      await expectAll(answers, { server });
    });

    itInFullSuite(`states the value that another table implies on ${server}`, () => {
      const split = { together: [{ send: 'POST /', json: [take(2), order] }], proposed: {} };
      const expected = /^asked.*rows_in_orders should be 2, but was 1\.$/;
      return expectAll({ split: [split, expected] }, { server, faults: ['drop-reply'] });
    });
  }

  itInFullSuite('asks about an earlier proposal that allows a negative stock, and not about a deleted one', () => {
    const noRows = { old: 'SELECT stock FROM item WHERE id = 1 AND stock NOT BETWEEN -10 AND 10' };
    const together = twice([take(10)]);
    return expectAll({
      proposed: [{ together, proposed: { noRows } }, /^undecided.*"old" allows a value below zero/],
      accepted: [{ together, noRows, proposed: { noRows: {} } }, /^passed/],
    });
  });

  itInFullSuite('asks about a Redis counter below zero', () => {
    const buy = { ...proposing({ command: ['DECR', 'stock'] }), before: [{ redis: 'SET stock 1' }] };
    const env = { REDIS_HOST: variable('redis.host'), REDIS_PORT: variable('redis.port') };
    const config = { start: [process.execPath, fixture('hides-errors.mjs')], env, prepare: [], redisPassword: false };
    return expectAll({ buy: [buy, /^asked.*taking stock below zero/] }, config);
  });

  it('says when the requests cannot reach a limit', () => {
    const noRows = { sold: 'SELECT 1 FROM item WHERE stock < 0' };
    const steps = { plenty: takeIfLeft(2), reached: takeIfLeft(5), refused: takeIfLeft(6), grows: take('(-1)') };
    const scenarios = Object.entries(steps).map(([name, step]) => [name, { together: twice([step]), noRows }]);
    return session(Object.fromEntries(scenarios), {}, async (one) => {
      for (const [name] of scenarios) {
        const advice = await unreachedLimit(await one.runnerFor(name));
        assert.match(advice?.en ?? 'none', name === 'plenty' ? /item.stock.* from 10 to 6.*start it at 2\.$/ : /^none/);
      }
    });
  });

  it('names the missing "outcome" rule, and still finds a real bug', () => {
    const together = twice({ command: order, onError: 200 });
    const stored = (least) => ({ stored: `SELECT count(*) FROM orders HAVING count(*) <= ${least}` });
    const count = variable('count.2xx');
    const cases = {
      correct: [{ together, noRows: stored(count) }, /^undecided.*add "outcome": \{"success":\{"\$.code":0\}\}/],
      wrong: [{ together, noRows: { ...stored(count), all: stored(2).stored } }, /^failed.*"all"/],
    };
    return expectAll(cases, { start: [process.execPath, fixture('hides-errors.mjs')], faults: ['server-error'] });
  });
});
