import assert from 'node:assert/strict';
import { remedies } from '../../src/break-my-service/report/remedies.ts';
import { CaseMap } from '../../src/break-my-service/search/case-map.ts';
import { withAppSession } from '../../src/break-my-service/session/session.ts';
import { searchSummary } from '../../src/common/verdicts/search-summary.ts';
import { releaseAll } from '../../src/servers/runtimes/cleanup/sweep.ts';
import { boundaryCases } from '../support/app/report-cases/boundaries.ts';
import { checkReports, recordRuns } from '../support/app/report-cases/group.ts';
import { messageCases } from '../support/app/report-cases/messages.ts';
import { itInFullSuite } from '../support/full-suite.ts';
import { scratchFolder } from '../support/scratch-folder.ts';
import { atLeastOnce, atMostOnce, limits, messageOptions, oncePerSuccess, scenario } from './support.ts';

describe('the cause of a failure that involves messages', function () {
  this.timeout(600_000);
  const folder = scratchFolder();
  after(releaseAll);

  for (const group of messageCases)
    it(group.title, async () => checkReports(group, await recordRuns(group, folder.path('.'))));

  for (const group of boundaryCases)
    itInFullSuite(group.title, async () => checkReports(group, await recordRuns(group, folder.path('.'))));

  it('is an acknowledgment that also settles a message that is still being handled', () => {
    const twice = (path) => ({
      ...scenario(path, atLeastOnce, 'pause crash'),
      together: [{ send: `POST /${path}`, times: 2 }],
    });
    const scenarios = { all: twice('persist/cumulative'), one: twice('persist/plain') };
    return withAppSession(messageOptions(folder.path('.'), { scenarios }), async (session) => {
      const { search } = await session.search('all', limits);
      assert.equal(search.verdict?.diagnosis.advice.en, remedies.cumulativeAck.advice.en, searchSummary(search).en);
      assert.match(searchSummary((await session.search('one', limits)).search).en, /^Passed/);
    });
  });

  it('is sought in the first, second and last message of a loop', () => {
    const scenarios = { loop: scenario('twelve/once', atMostOnce, 'drop-request') };
    return withAppSession(messageOptions(folder.path('.'), { scenarios }), async (session) => {
      const faults = new CaseMap(await session.runnerFor('loop'))
        .singles('drop-request')
        .map(({ faults }) => faults[0]);
      const occurrences = faults.flatMap(({ statement, occurrence }) => (/^PUBLISH/.test(statement) ? occurrence : []));
      assert.deepEqual(new Set(occurrences), new Set([1, 2, 12]));
      assert.ok(faults.length < 12, `${faults.length} cases`);
    });
  });

  it('is absent from a consumer that is idempotent, even if the request waits for its answer', () => {
    const scenarios = { ask: scenario('ask/answers', oncePerSuccess, 'pause redeliver') };
    return withAppSession(messageOptions(folder.path('.'), { scenarios }), async (session) => {
      const { search } = await session.search('ask', limits);
      assert.equal(search.found, false, searchSummary(search).en);
      assert.ok(search.places.some(({ during }) => during === 'DELIVER answers'));
    });
  });

  it('is a stale check, not a lease, if a time skip only releases a message', () => {
    const scenarios = {
      late: { ...scenario('takeFirst', atMostOnce, 'skip-time'), before: [{ send: 'POST /delay' }] },
    };
    return withAppSession(messageOptions(folder.path('.'), { scenarios, skipTime: ['30m'] }), async (session) => {
      const { diagnosis } = (await session.search('late', limits)).search.verdict;
      assert.notEqual(diagnosis.advice?.en, remedies.lease.advice.en);
      assert.match(diagnosis.reaction.en, /^During the pause, . received a message from once.*A resumed/);
    });
  });

  it('is not a second success of a request that only queues its work', () => {
    const scenarios = {
      buy: { together: [{ send: 'POST /ifAvailable/once', times: 2 }], proposed: {}, faults: ['pause'] },
    };
    return withAppSession(messageOptions(folder.path('.'), { scenarios }), async (session) => {
      const { search } = await session.search('buy', limits);
      assert.equal(search.found, false, search.verdict?.sentence.en);
    });
  });

  it('is never a connection that an earlier run broke', () => {
    const scenarios = { send: scenario('unconfirmed/once', atMostOnce, 'drop-request') };
    const options = messageOptions(folder.path('.'), { scenarios, env: { RECONNECTS_AFTER: 1500 } });
    return withAppSession(options, async (session) => {
      const runner = await session.runnerFor('send');
      const lost = new CaseMap(runner)
        .singles('drop-request')
        .find(({ faults }) => /PUBLISH/.test(faults[0].statement));
      const senderOf = async () => (await runner.run(lost)).stage.injected[0]?.step.command.connection.gateway;
      const first = await senderOf();
      assert.ok(first && first === (await senderOf()), 'The process was replaced, or did not publish again.');
    });
  });

  it('does not pass a Celery task that is not due, and so never runs', () => {
    const scenarios = { one: scenario('commitFirst/neverAcks', { responses: { ok: 'no 404' } }, 'late-message') };
    const config = { scenarios, requestTimeout: '1s', env: { ETA: '2999-01-01T00:00:00Z' } };
    return withAppSession(messageOptions(folder.path('.'), config), async (session) =>
      assert.match(searchSummary((await session.search('one', limits)).search).en, /^Undecided.*"eta"/),
    );
  });

  it('fails a message that loops or is never settled, and a consumer that stays disconnected', async () => {
    const failureOf = (path, faults, config) =>
      withAppSession(
        messageOptions(folder.path('.'), { scenarios: { one: scenario(path, atMostOnce, faults) }, ...config }),
        async (session) => (await session.search('one', limits)).search.verdict.sentence.en,
      );
    assert.match(await failureOf('send/poison', 'late-message'), /kept returning to poison/);
    assert.match(await failureOf('send/neverAcks', 'late-message', { requestTimeout: '1s' }), /neither acknowledged/);
    assert.match(
      await failureOf('send/once', 'drop-request', { env: { STAYS_DISCONNECTED: 1 } }),
      /no longer consumed/,
    );
    assert.match(
      await failureOf('persist/once', 'restart-broker', { env: { CONNECTS_ONCE: 1 } }),
      /no longer consumed/,
    );
  });
});
