/** Scenes in containers. To most of them a runtime is an address; each kind of server has its contract beside this. */
import { labs } from '../../src/labs/index.ts';
import { isFullSuite } from '../support/full-suite.ts';
import { testLabSession } from '../support/lab-session.ts';
import { assertExpected, labTestTimeout } from '../support/lab-tests.ts';

/** By lab, a scene in which a server is struck: cut off, killed, promoted, started again with its data and without. */
const struck: Readonly<Record<string, string>> = { 'redis-failover': 'acknowledged', xa: 'database-restarts' };

describe('in containers', function () {
  this.timeout(labTestTimeout);

  for (const lab of labs.filter(({ id }) => isFullSuite || id in struck)) {
    it(`${lab.id} comes to what it says`, async () => {
      const choices = isFullSuite
        ? lab.scenes.flatMap(({ id: scene }) => lab.clients.map(({ id: client }) => ({ scene, client })))
        : [{ scene: struck[lab.id] ?? '', client: 'reference' }];
      const session = await testLabSession([lab], { runtime: 'containers' });
      await assertExpected(session, lab, choices).finally(() => session.close());
    });
  }
});
