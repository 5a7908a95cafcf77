/** Scenes in containers. To most of them a runtime is an address; each kind of server has its contract beside this. */
import { labs } from '../../src/labs/index.ts';
import { testLaboratory } from '../support/laboratory.ts';
import { assertExpected, limit } from '../support/prove-lab.ts';
import { proving } from '../support/proving.ts';

/** By lab, a scene in which a server is struck: cut off, killed, promoted, started again with its data and without. */
const struck: Readonly<Record<string, string>> = { 'redis-failover': 'acknowledged', xa: 'database-restarts' };

describe('in containers', function () {
  this.timeout(limit);

  for (const lab of labs.filter(({ id }) => proving || id in struck)) {
    it(`${lab.id} comes to what it says`, async () => {
      const choices = proving
        ? lab.scenes.flatMap(({ id: scene }) => lab.clients.map(({ id: client }) => ({ scene, client })))
        : [{ scene: struck[lab.id] ?? '', client: 'reference' }];
      const laboratory = await testLaboratory([lab], { runtime: 'containers' });
      await assertExpected(laboratory, lab, choices).finally(() => laboratory.close());
    });
  }
});
