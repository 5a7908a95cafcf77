/** Runs the result of each patch in the lessons. test/e2e/readable-code.test.ts covers one lab in `npm test`. */
import assert from 'node:assert/strict';
import { fixClient } from '../../../src/common/protocol/client-ids.ts';
import { describeLab } from '../../../src/course/catalogue.ts';
import { buildPort } from '../../../src/course/exercises/build-port.ts';
import { labs } from '../../../src/labs/index.ts';
import { itInFullSuite } from '../../support/full-suite.ts';
import { retryInfrastructureFailures } from '../../support/labs/infrastructure-retry.ts';
import { withLab } from '../../support/labs/with-labs.ts';

const { signal } = new AbortController();

for (const lab of labs) {
  const { scenes } = await describeLab(lab);

  describe(`the patches of ${lab.id}:`, function () {
    this.timeout(600_000);

    /** Asserts the outcome of each scene in `outcomes`. */
    async function assertOutcomes(client, language, outcomes) {
      const program = language === 'typescript' ? undefined : await buildPort(lab, client, language, () => {}, signal);
      await withLab(lab, async ({ session }) => {
        for (const [scene, outcome] of outcomes) {
          const run = () => session.runInBackground({ scene, client, program }, signal);
          const { verdict, file } = await retryInfrastructureFailures(run);
          const details = `${scene}: ${verdict.sentence.en} ${verdict.cause?.en ?? ''} ${file}`;
          assert.deepEqual([verdict.outcome, verdict.incomplete], [outcome, undefined], details);
        }
      });
    }

    for (const [i, { id, lesson }] of scenes.entries()) {
      if (!lesson.fix) continue;
      const { ports, stillFails } = lesson.fix;
      const later = scenes.slice(i + 1).filter(({ beyond, extra }) => !beyond && !extra);
      const others = stillFails ? [[stillFails, 'violated']] : later.map((scene) => [scene.id, 'holds']);
      for (const language of ['typescript', ...Object.keys(ports)]) {
        itInFullSuite(
          `${id} in ${language} passes, and ${stillFails ? `fails ${stillFails}` : 'fails no later scene'}`,
          () => assertOutcomes(fixClient(id), language, [[id, 'holds'], ...others]),
        );
      }
    }
  });
}
