/**
 * Runs lab scenes in containers. The default suite runs only a few scenes, because most scenes do not depend on the
 * runtime. Each server type also has its own contract tests in this folder.
 */
import { labs } from '../../src/labs/index.ts';
import { isFullSuite } from '../support/full-suite.ts';
import { testLabSession } from '../support/labs/lab-session.ts';
import { assertExpected, labTestTimeout } from '../support/labs/lab-tests.ts';

/** Scenes that inject server faults (partitions, kills, promotions, and restarts with or without data), by lab ID. */
const serverFaultScenes: Readonly<Record<string, string>> = {
  'redis-failover': 'acknowledged',
  xa: 'database-restarts',
};

describe('in containers', function () {
  this.timeout(labTestTimeout);

  for (const lab of labs.filter(({ id }) => isFullSuite || id in serverFaultScenes)) {
    it(`${lab.id} produces the expected verdicts`, async () => {
      const choices = isFullSuite
        ? lab.scenes.flatMap(({ id: scene }) => lab.clients.map(({ id: client }) => ({ scene, client })))
        : [{ scene: serverFaultScenes[lab.id] ?? '', client: 'reference' }];
      const session = await testLabSession([lab], { runtime: 'containers' });
      await assertExpected(session, lab, choices).finally(() => session.close());
    });
  }
});
