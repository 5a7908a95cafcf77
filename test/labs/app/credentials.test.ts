import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { readTest } from '../../../src/break-my-service/service-file/saved-tests.ts';
import { withAppSession } from '../../../src/break-my-service/session.ts';
import { releaseAll } from '../../../src/servers/runtimes/cleanup/sweep.ts';
import { fixtureOptions, variable } from '../../support/app/fixture-service.ts';
import { scratchFolder } from '../../support/scratch-folder.ts';

const spend = {
  send: `POST /spend/${variable('order')}?access_token=madeupInTheQuery`,
  headers: { Authorization: `Bearer ${variable('ann')}`, Cookie: 'shop=madeup-Cookie7' },
  json: { password: 'madeupword' },
};
const before = [{ send: 'POST /login', save: { ann: '$.data', order: '$.order' } }];
const config = {
  start: [process.execPath, join(import.meta.dirname, '../../fixtures/app/sessions.mjs')],
  servers: ['redis'],
  faults: ['pause'],
  scenarios: {
    race: { before, together: [spend, spend], responses: { once: 'at most one 200' } },
    wrong: { before, together: [spend], noRows: { typo: `SELECT '${variable('ann')}'::integer` } },
  },
};

describe('Break My Service with credentials in its requests', function () {
  this.timeout(300_000);
  const folder = scratchFolder();
  after(releaseAll);

  it('keeps them out of results, errors, progress, histories and tests, which still replay', async () => {
    const shown = [];
    const options = { ...fixtureOptions(folder.path('.'), config), progress: (message) => shown.push(message) };
    await withAppSession(options, async (session) => {
      const result = await session.search('race', { seconds: 1, extent: 'whole' });
      const replay = await session.replayTest(await readTest(folder.path('.'), result.test));
      assert.equal(replay.verdict.outcome, 'violated');
      const error = await session.search('wrong', { seconds: 60 }).catch((thrown) => thrown);
      assert.match(error.message, /the query "typo" failed: .*"\*\*\*"/);
      const files = [result.history, result.test, replay.history].map((file) => readFileSync(file, 'utf8'));
      assert.doesNotMatch(JSON.stringify([result, replay, error, error.stack, shown, files]), /madeup/);
      assert.match(files[0], /"session:\*\*\*"/);
      assert.match(files[0], /ORD-7f3a9c21/);
    });
  });
});
