import assert from 'node:assert/strict';
import { withAppSession } from '../../src/break-my-service/session/session.ts';
import { releaseAll } from '../../src/servers/runtimes/cleanup/sweep.ts';
import { containersOf } from '../contract/support/system-probes.ts';
import { fixtureOptions } from '../support/app/fixture-service.ts';
import { isFullSuite } from '../support/full-suite.ts';
import { scratchFolder } from '../support/scratch-folder.ts';
import { standInImages } from '../support/servers/images.ts';

describe('Break My Service in containers', function () {
  this.timeout(300_000);
  const folder = scratchFolder();
  after(releaseAll);

  for (const servers of [['postgres', 'redis'], ...(isFullSuite ? [['mariadb', 'zookeeper']] : [])]) {
    it(`finds a race with ${servers.join(' and ')}, and removes the containers`, async () => {
      const options = fixtureOptions(folder.path('.'), { servers });
      const settings = { ...options.settings, runtime: 'containers', images: standInImages };
      const { search } = await withAppSession({ ...options, settings }, async (session) => {
        assert.equal((await containersOf(options.owner.window)).length, servers.length);
        return session.search('spend', { seconds: 1, extent: 'whole' });
      });
      assert.deepEqual(search.verdict.finding.rows.values, [['ann', '-100']]);
      assert.deepEqual(await containersOf(options.owner.window), []);
    });
  }
});
