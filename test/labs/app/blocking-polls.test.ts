import assert from 'node:assert/strict';
import { join } from 'node:path';
import { withAppSession } from '../../../src/break-my-service/session/session.ts';
import { releaseAll } from '../../../src/servers/runtimes/cleanup/sweep.ts';
import { fixtureOptions } from '../../support/app/fixture-service.ts';
import { itInFullSuite } from '../../support/full-suite.ts';
import { scratchFolder } from '../../support/scratch-folder.ts';

const start = [process.execPath, join(import.meta.dirname, '../../fixtures/app/blocking-poll.mjs')];

describe('a blocking poll whose reply is lost', function () {
  this.timeout(120_000);
  const folder = scratchFolder();
  after(releaseAll);

  async function outcomeWith(env: Record<string, number>): Promise<string> {
    const options = fixtureOptions(folder.path('.'), {
      start,
      workers: [[...start, 'worker']],
      servers: ['postgres', 'redis'],
      ready: undefined,
      env,
      settle: '200ms',
      scenarios: { job: { together: [{ send: 'POST /' }], noRows: { done: 'SELECT * FROM job' } } },
    });
    const lost = {
      fault: 'drop-reply',
      side: 'after',
      server: 'redis',
      statement: 'BLPOP wake',
      occurrence: 1,
    } as const;
    const planned = { scenario: 'job', order: [1], faults: [lost] };
    return (await withAppSession(options, (session) => session.replayCase(planned))).verdict.outcome;
  }

  it('passes if the worker finds the job when its next poll times out', async () =>
    assert.equal(await outcomeWith({ FIXED: 1 }), 'holds'));

  itInFullSuite('fails if the worker does not', async () => assert.equal(await outcomeWith({}), 'violated'));
});
