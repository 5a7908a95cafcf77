/** Invariants count the calls that took effect at a built-in test double. */
import assert from 'node:assert/strict';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { runJobs } from '../../../src/break-my-service/session/jobs.ts';
import { isComplete } from '../../../src/common/protocol/search-result.ts';
import { releaseAll } from '../../../src/servers/runtimes/cleanup/sweep.ts';
import { fixtureOptions, variable } from '../../support/app/fixture-service.ts';
import { itInFullSuite } from '../../support/full-suite.ts';
import { scratchFolder } from '../../support/scratch-folder.ts';

const routes = {
  'POST /refunds': { json: { id: variable('id') }, idempotencyKey: '$.key' },
  'GET /refunds': { list: 'POST /refunds' },
  'POST /charges': {},
};
const once = 'exactly one POST /refunds';
const refunds = variable('calls.POST /refunds');
const retried = (route) => [{ send: `POST /${route}`, retry: true }];
const scenario = (route, condition = once, more = {}) => ({
  together: retried(route),
  calls: { it: condition },
  ...more,
});

describe('the call invariants of Break My Service', function () {
  this.timeout(600_000);
  const folder = scratchFolder();
  after(releaseAll);

  /** Searches each scenario, and matches its outcome and details against a pattern. */
  async function expectAll(cases, config = {}) {
    const scenarios = Object.fromEntries(cases.map(([one], i) => [`case ${i}`, one]));
    const options = fixtureOptions(folder.path('.'), {
      start: [process.execPath, join(import.meta.dirname, '../../fixtures/app/refunds.mjs')],
      services: { payments: { routes } },
      env: { PAYMENTS_URL: variable('payments.url') },
      faults: ['drop-request', 'drop-reply', 'unavailable'],
      settle: '50ms',
      scenarios,
      ...config,
    });
    writeFileSync(options.app.path, options.app.json);
    const outcomes = {};
    await runJobs(options, Object.keys(scenarios), {
      async run(session, name) {
        const result = await session.search(name, { seconds: 1, extent: 'whole', seed: 1 });
        const outcome = result.search.found ? 'found' : isComplete(result.search) ? 'passed' : 'incomplete';
        outcomes[name] = `${outcome} ${JSON.stringify(result)}`;
      },
      failed(name, error) {
        outcomes[name] = `${error.code} ${error.message}`;
      },
    });
    for (const [i, [, expected]] of cases.entries()) assert.match(outcomes[`case ${i}`], expected);
    assert.doesNotMatch(JSON.stringify(outcomes), /correct-horse/);
  }

  it('finds a repeated refund, and passes one with an idempotency key', () =>
    expectAll([
      [scenario('plain'), /^found.*but 2 took effect.*"caller","path","key","body"/],
      [scenario('keyed'), /^passed/],
    ]));

  itInFullSuite('requires a call only after a success, and counts calls in variables and proposals', () =>
    expectAll([
      [scenario('swallow'), /^found.*but none took effect/],
      [scenario('ask'), /^passed/],
      [scenario('plain', once, { together: [{ send: 'POST /plain' }] }), /^passed/],
      [scenario('plain', 'exactly two POST /refunds', { together: [{ send: 'POST /plain', times: 2 }] }), /^passed/],
      [{ together: retried('plain'), noRows: { it: `SELECT 1 WHERE ${refunds} > 1` } }, /^found/],
      [
        { together: retried('keyed'), commands: { it: [process.execPath, '-e', `process.exit(${refunds} - 1)`] } },
        /^passed/,
      ],
      [
        {
          together: retried('plain'),
          after: [{ service: 'payments', send: 'GET /refunds', expect: { '$.length': refunds } }],
        },
        /^passed/,
      ],
      [{ together: retried('plain'), proposed: {} }, /^found.*at most 1 POST \/refunds to payments/],
    ]),
  );

  itInFullSuite('counts the calls that the service makes during the checks, but not during setup', async () => {
    await expectAll([
      [scenario('keyed', 'no POST /refunds', { before: [{ send: 'POST /keyed' }] }), /^passed/],
      [scenario('keyed', once, { after: [{ send: 'POST /plain' }] }), /^found.*but 2 took effect/],
      [scenario('keyed', once, { after: [{ service: 'payments', send: 'POST /refunds' }] }), /^passed/],
      [
        scenario('swallow', once, {
          after: [
            { send: 'POST /ask' },
            { service: 'payments', send: 'GET /refunds', expect: { '$.length': refunds } },
          ],
        }),
        /^passed(?!.*"during":"background")/,
      ],
      [scenario('later', once, { noRows: { slow: 'SELECT 1 FROM pg_sleep(1) s WHERE s IS NULL' } }), /^passed/],
    ]);
  });

  itInFullSuite('neither passes nor blames the service if the file does not cover its calls', () =>
    expectAll([
      [scenario('cancel'), /^bad-app-file.*called with DELETE \/refunds\/\*/],
      [scenario('keyed', once, { before: [{ send: 'POST /unknown' }] }), /^bad-app-file.*called with POST \/payouts/],
      [scenario('keyed', 'at most one POST /charges'), /^bad-app-file.*tested nothing.*no call ever matched/],
      [scenario('keyed', 'no POST /charges'), /^passed/],
      [
        scenario('idle', 'at most one POST /refunds', { faults: ['pause', 'crash'] }),
        /^bad-app-file.*no run sent a call/,
      ],
      [
        scenario('idle', 'no POST /refunds', { faults: ['pause'], together: [{ send: 'POST /idle', times: 2 }] }),
        /^passed.*no run sent a call/,
      ],
    ]),
  );

  itInFullSuite('does not pass if a call to the test double was not decoded', () =>
    expectAll([[scenario('stream', 'no POST /refunds'), /^bad-app-file.*does not support/]]),
  );
});
