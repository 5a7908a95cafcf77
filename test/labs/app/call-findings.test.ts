import assert from 'node:assert/strict';
import { readFile } from 'node:fs/promises';
import { remedies } from '../../../src/break-my-service/report/remedies.ts';
import { withAppSession } from '../../../src/break-my-service/session/session.ts';
import { releaseAll } from '../../../src/servers/runtimes/cleanup/sweep.ts';
import { callCases, callOptions, chargedOnce, retried } from '../../support/app/report-cases/calls.ts';
import { checkReports, recordRuns } from '../../support/app/report-cases/group.ts';
import { itInFullSuite } from '../../support/full-suite.ts';
import { scratchFolder } from '../../support/scratch-folder.ts';

const limits = { seconds: 1, extent: 'whole', seed: 1 } as const;

describe('the report of a fresh run with calls', function () {
  this.timeout(600_000);
  const folder = scratchFolder();
  after(releaseAll);

  const withServices = (scenarios, use) => withAppSession(callOptions(folder.path('.'), scenarios), use);

  for (const group of callCases)
    itInFullSuite(group.title, async () => checkReports(group, await recordRuns(group, folder.path('.'))));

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
