import assert from 'node:assert/strict';
import { copyFileSync, readFileSync, symlinkSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { root } from '../../../scripts/setup/project-paths.ts';
import { withAppSession } from '../../../src/break-my-service/session/session.ts';
import { readTest } from '../../../src/break-my-service/setup/service-file/saved-tests.ts';
import { withWrittenName } from '../../../src/break-my-service/setup/service-file/scenario-names.ts';
import { appLabInfo } from '../../../src/common/course/service-lab-info.ts';
import { readHistory } from '../../../src/common/history/read.ts';
import { pageFolder } from '../../../src/common/platform/package-paths.ts';
import { sharePage } from '../../../src/course/sharing/run-page.ts';
import { releaseAll } from '../../../src/servers/runtimes/cleanup/sweep.ts';
import { fixtureOptions, variable } from '../../support/app/fixture-service.ts';
import { scratchFolder } from '../../support/scratch-folder.ts';

const hook = '/hooks/madeupPath9fK2mQ7xLp4Rt8';
const race = `POST ${hook} twice`;
const spend = {
  send: `POST ${hook}/spend/${variable('order')}?access_token=madeupInTheQuery`,
  headers: { Authorization: `Bearer ${variable('ann')}`, Cookie: 'shop=madeup-Cookie7' },
  json: { password: 'madeupword' },
};
const before = [{ send: 'POST /login', save: { ann: '$.data', order: '$.order' } }];
const config = {
  start: [process.execPath, '--env-file=.env', 'sessions.mjs'],
  servers: ['redis'],
  faults: ['pause'],
  scenarios: {
    [race]: {
      before,
      together: [spend, spend],
      after: [{ send: `GET ${hook}`, expect: { status: 404 } }],
      responses: { once: 'at most one 200' },
    },
    wrong: { before, together: [spend], noRows: { typo: `SELECT '${variable('ann')}'::integer` } },
  },
};

describe('Break My Service with credentials in its requests, its environment and its code', function () {
  this.timeout(300_000);
  const folder = scratchFolder();
  after(() => {
    delete process.env.PARTNER;
    return releaseAll();
  });

  it('keeps them out of results, errors, progress, histories, pages and tests, which still replay', async () => {
    process.env.PARTNER = 'madeupShell3Hd8Kw5Nb2Ys7';
    writeFileSync(folder.path('.env'), 'MAIL_PASS=madeup-2027');
    copyFileSync(join(root, 'test/fixtures/app/sessions.mjs'), folder.path('sessions.mjs'));
    symlinkSync(join(root, 'node_modules'), folder.path('node_modules'), 'junction');
    const shown = [];
    const options = { ...fixtureOptions(folder.path('.'), config), progress: (message) => shown.push(message) };
    await withAppSession(options, async (session) => {
      const result = await session.search(race, { seconds: 1, extent: 'whole' });
      const test = withWrittenName(await readTest(folder.path('.'), result.test), options.app.config);
      const replay = await session.replayTest(test);
      assert.equal(replay.verdict.outcome, 'violated');
      // Release 0.6.0 stored the path in the name of an `after` step.
      const older = await session.replayTest({ ...test, order: [1], faults: [], invariant: `GET ${hook}` });
      assert.equal(older.verdict.outcome, 'holds');
      const { history } = await readHistory(result.history);
      const page = folder.path('page.html');
      const sharing = { isOwn: () => true, package: root, assets: pageFolder, language: 'en' };
      await sharePage(history, page, { ...sharing, lab: appLabInfo(history.header) });
      const error = await session.search('wrong', { seconds: 60 }).catch((thrown) => thrown);
      assert.match(error.message, /the query "typo" failed: .*"\*\*\*"/);
      const files = [result.history, result.test, replay.history, page].map((file) => readFileSync(file, 'utf8'));
      // The editor identifies a scenario by its name, which the CLI masks when it prints it.
      const reported = JSON.stringify([result, replay, error, error.stack, shown, files]).replaceAll(race, '');
      assert.deepEqual((reported + files.join()).match(/.{0,60}madeup.{0,20}/g), null);
      assert.match(files[3], /redis\.set\('partner', \['\*\*\*', process\.env/);
      assert.doesNotMatch(files[3], /new Pool/);
      assert.match(files[0], /"session:\*\*\*"/);
      assert.match(files[0], /ORD-7f3a9c21/);
    });
  });
});
