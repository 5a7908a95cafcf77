import assert from 'node:assert/strict';
import { readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { explain } from '../../../src/break-my-service/report/explain.ts';
import { remedies } from '../../../src/break-my-service/report/remedies.ts';
import { CaseMap } from '../../../src/break-my-service/search/case-map.ts';
import { withAppSession } from '../../../src/break-my-service/session/session.ts';
import { text } from '../../../src/common/text/text.ts';
import { releaseAll } from '../../../src/servers/runtimes/cleanup/sweep.ts';
import { fixtureOptions, variable } from '../../support/app/fixture-service.ts';
import { itInFullSuite } from '../../support/full-suite.ts';
import { scratchFolder } from '../../support/scratch-folder.ts';

const fixture = join(import.meta.dirname, '../../fixtures/app/call-mistakes');
const start = [process.execPath, `${fixture}.mjs`];
const limits = { seconds: 1, extent: 'whole', seed: 1 } as const;
const never = (condition) => ({ noRows: { agree: `SELECT status, h.units FROM orders o, hold h WHERE ${condition}` } });
const agree = never("h.units <> (status = 'accepted')");
const heldOnce = never('h.units > 1');
const chargedOnce = { calls: { once: 'at most one POST /charges' } };
const post = (route, json = {}, more = {}) => ({ send: `POST /${route}`, json, ...more });
const retried = (route) => post(route, {}, { retry: true });
const both = (route, json = {}) => post(route, json, { times: 2 });

describe('the cause of a failure that involves calls', function () {
  this.timeout(600_000);
  const folder = scratchFolder();
  after(releaseAll);

  const routes = {
    'POST /charges': { json: { id: variable('id') }, idempotencyKey: true },
    'GET /charges': { list: 'POST /charges' },
    'POST /refunds/*': {},
  };
  const env = {
    DATABASE_URL: variable('mariadb.url'),
    STOCK: variable('stock.url'),
    PAY: variable('pay.url'),
    BOT_TOKEN: 'Hidden6path',
    MERCHANT_KEY: 'Hidden7merchant0123456789',
  };
  const config = {
    start,
    env,
    ready: undefined,
    prepare: [{ sql: `${fixture}.sql` }],
    services: { stock: { start }, pay: { routes } },
  };
  const withServices = (scenarios, use) =>
    withAppSession(fixtureOptions(folder.path('.'), { ...config, scenarios }), use);

  /** Runs every case of the given faults, because a search can find any of them first. */
  function assertRemedies(cases) {
    const scenarios = cases.map(([requests, invariant, faults], i) => [
      `case ${i}`,
      { together: [requests].flat(), ...invariant, faults: faults.split(' ') },
    ]);
    return withServices(Object.fromEntries(scenarios), async (session) => {
      const found = [];
      for (const [name, { faults }] of scenarios) {
        const runner = await session.runnerFor(name);
        const names = new Set();
        for (const planned of new CaseMap(runner).singles(...faults)) {
          const run = await runner.run(planned);
          if (!run.violation) continue;
          const verdict = await explain(runner, run, { of: 0, failed: 0 });
          names.add(
            Object.keys(remedies).find((one) => remedies[one].advice.en === verdict.diagnosis.advice?.en) ?? 'none',
          );
        }
        found.push([...names].sort().join(' '));
      }
      assert.deepEqual(
        found,
        cases.map((one) => one[3]),
      );
    });
  }

  itInFullSuite('is the key, if a call took effect twice', () =>
    assertRemedies([
      [retried('keyless'), chargedOnce, 'drop-reply crash late-request', 'missingKey'],
      [post('checkFirst'), { ...chargedOnce, after: [post('recover')] }, 'drop-reply', 'missingKey'],
      [post('resend'), chargedOnce, 'drop-reply duplicate', 'duplicateDelivery resentCall'],
      [post('newKey'), chargedOnce, 'drop-reply late-request', 'changedKey'],
      [retried('newId'), chargedOnce, 'drop-reply', 'changedKey'],
      [post('sameKey'), heldOnce, 'drop-reply crash late-request duplicate', 'ignoredKey'],
    ]),
  );

  itInFullSuite('is the caller’s reaction, if the work was partly done', () =>
    assertRemedies([
      [
        post('cancel', { path: '/wrapped' }),
        never("h.units > 0 AND status = 'canceled'"),
        'drop-reply crash late-request',
        'unknownCallOutcome',
      ],
      [post('careless'), agree, 'drop-request unavailable', 'ignoredFailure'],
      [post('commitFirst'), agree, 'drop-reply unavailable crash', 'lostCall'],
      [post('callFirst'), agree, 'drop-reply crash', 'lostRecord'],
      [post('compensate', { path: '/release' }), agree, 'late-request', 'lateStep'],
      [post('compensate', { path: '/subtract' }), agree, 'drop-request unavailable', 'emptyCompensation'],
      [post('adjust'), agree, 'late-request', 'lateStep'],
      [
        post('saga'),
        never(`h.units <> ${variable('calls.POST /charges')}`),
        'unavailable crash',
        'interruptedSaga missingCompensation unknownCallOutcome',
      ],
      [post('forward', { path: '/both' }), agree, 'drop-reply crash', 'oneTransaction'],
      [post('unrelated'), agree, 'drop-reply', 'oneTransaction'],
    ]),
  );

  itInFullSuite('is not a dual write, if the caller chose to cancel', () =>
    assertRemedies([
      [post('receipt'), never("h.units > 0 AND status = 'canceled'"), 'unavailable', 'unknownCallOutcome'],
      [post('tcc'), never("h.units > 0 AND status = 'canceled'"), 'drop-reply', 'none'],
    ]),
  );

  itInFullSuite('can be a call, if the query uses a value that an "after" step read', () => {
    const after = [{ service: 'stock', send: 'GET /held', save: { held: '$.units' } }];
    const noRows = { once: `SELECT id FROM orders WHERE ${variable('held')} > 1` };
    return assertRemedies([[both('askFirst'), { after, noRows }, 'pause', 'staleLookup']]);
  });

  itInFullSuite('is the race, if requests overlapped', () =>
    assertRemedies([
      [both('lookUp'), chargedOnce, 'pause', 'lookUpThenCreate'],
      [both('askFirst'), heldOnce, 'pause', 'staleLookup'],
      [both('checkFirst'), chargedOnce, 'pause', 'unclaimedWork'],
      [both('forward', { path: '/last' }), heldOnce, 'pause', 'staleCheck'],
      [
        [post('copy', { units: 1 }), post('copy', { units: 2 })],
        never('h.units <> o.units'),
        'pause',
        'reorderedCalls',
      ],
    ]),
  );

  itInFullSuite('can be a callback, which is not part of the request that led to it', () =>
    assertRemedies([
      [
        post('payFirst'),
        { noRows: { paid: "SELECT 1 FROM orders WHERE id = 2 AND status = 'new'" } },
        'pause',
        'earlyCallback',
      ],
      [post('topUp'), heldOnce, 'drop-reply', 'repeatedCallback'],
    ]),
  );

  itInFullSuite('has a reaction that does not repeat the fault', () => {
    const scenarios = {
      'drop-reply': { together: [post('resend')], ...chargedOnce },
      unavailable: { together: [post('careless')], ...agree },
      'late-request': { together: [post('compensate', { path: '/release' })], ...agree },
      crash: { together: [post('callFirst')], ...agree },
    };
    return withServices(scenarios, async (session) => {
      const reactions = [];
      for (const fault of Object.keys(scenarios)) {
        const runner = await session.runnerFor(fault);
        for (const planned of new CaseMap(runner).singles(fault)) {
          const run = await runner.run(planned);
          if (run.violation) reactions.push((await explain(runner, run, { of: 0, failed: 0 })).diagnosis.reaction);
        }
      }
      assert.deepEqual(
        [...new Map(reactions.map((one) => [one.en, one])).values()],
        [
          text('A then sent POST /charges again and returned 200.', 'A 随后发送了 POST /charges（重发），返回 200。'),
          text('A then sent UPDATE orders and returned 200.', 'A 随后发送了 UPDATE orders，返回 200。'),
          text(
            'A timed out, then sent POST /release and returned 200. When the delayed POST /reserve arrived, it took effect.',
            'A 等待超时，随后发送了 POST /release，返回 200。延迟的 POST /reserve 到达后生效了。',
          ),
          text('A did not respond.', 'A 没有响应。'),
          text('A then sent ROLLBACK and returned 500.', 'A 随后发送了 ROLLBACK，返回 500。'),
          // The callee crashed at one of its own commands, so the fault does not name the call.
          text(
            'A got no response on POST /reserve, then sent ROLLBACK and returned 500.',
            'A 调用 POST /reserve 时没有收到响应，随后发送了 ROLLBACK，返回 500。',
          ),
        ],
      );
    });
  });

  itInFullSuite('says how two keys differ if a credential in them is masked', () =>
    withServices({ token: { together: [retried('tokenKey')], ...chargedOnce } }, async (session) => {
      const { statements } = (await session.search('token', limits)).search.verdict.finding;
      assert.match(statements.at(-1).caption.en, /different key, which contains the new value of "token"/);
    }),
  );

  itInFullSuite('shows the idempotency key, but no API key', () =>
    withServices(
      { secrets: { together: [retried('secrets')], calls: { once: 'at most one POST /refunds/*' } } },
      async (session) => {
        const result = await session.search('secrets', limits);
        const [history, test] = await Promise.all([result.history, result.test].map((file) => readFile(file, 'utf8')));
        assert.equal((JSON.stringify(result) + history + test).match(/.{0,40}Hidden\d/g), null);
        assert.deepEqual(result.search.verdict.diagnosis.advice, remedies.keylessDouble.advice);
        assert.match(result.search.verdict.finding.statements[0].text, /\[key: Readable0123456789abcdef\]/);
        assert.match(history, /"invoke".*Readable0123456789abcdef/);
        const { parts, links } = JSON.parse(history.split('\n')[0]);
        assert.equal(parts.pay, 'test-double');
        assert.deepEqual(links.filter((link) => link.includes('pay')).sort(), ['A>pay', 'B>pay']);
      },
    ),
  );
});
