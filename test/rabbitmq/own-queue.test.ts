import assert from 'node:assert/strict';
import { join } from 'node:path';
import { withAppSession } from '../../src/break-my-service/session/session.ts';
import { releaseAll } from '../../src/servers/runtimes/cleanup/sweep.ts';
import { fixtureOptions, variable } from '../support/app/fixture-service.ts';
import { itInFullSuite } from '../support/full-suite.ts';
import { scratchFolder } from '../support/scratch-folder.ts';

describe('an instance that owns a queue', function () {
  this.timeout(180_000);
  const folder = scratchFolder();
  after(releaseAll);

  const start = [process.execPath, join(import.meta.dirname, '../fixtures/app/broadcast.mjs')];
  const noRows = { 'both count the event': 'SELECT id FROM account WHERE balance = 101' };
  const scenarios = { one: { together: [{ send: 'POST /events' }], faults: ['crash'], noRows } };

  for (const QUEUE of ['exclusive', 'generated'])
    itInFullSuite(`loses the messages in its ${QUEUE} queue when it crashes`, async () => {
      const env = { QUEUE, AMQP_URL: variable('rabbitmq.url'), DATABASE_URL: variable('postgres.url') };
      const options = fixtureOptions(folder.path('.'), { start, env, ready: undefined, settle: '200ms', scenarios });
      const { search } = await withAppSession(options, (one) => one.search('one', { seconds: 1, extent: 'whole' }));
      assert.equal(search.faults?.[0].kind, 'crash');
    });
});
