/** Runs the result of each patch in the lessons. test/e2e/readable-code.test.ts covers one lab in `npm test`. */
import assert from 'node:assert/strict';
import { readHistory } from '../../../src/common/history/read.ts';
import { fixClient } from '../../../src/common/protocol/client-ids.ts';
import { runModelOf } from '../../../src/common/run-model/run-model.ts';
import { describeLab } from '../../../src/course/catalogue.ts';
import { buildPort } from '../../../src/course/exercises/build-port.ts';
import { balancerName, instances } from '../../../src/labs/idempotency/instances.ts';
import { idempotency } from '../../../src/labs/idempotency/lab.ts';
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

describe('the patch of idempotency that keeps Redis as a cache:', function () {
  this.timeout(120_000);
  const client = fixClient('redis-forgets');
  const payment = { key: 'key-1', order: 'order-1', customer: 'ann', amount: 2500 };

  for (const language of ['typescript', 'java']) {
    itInFullSuite(`in ${language}, a retry gets its response after another request reused the lost key`, async () => {
      const scene = {
        ...idempotency.scenes.find(({ id }) => id === 'redis-forgets'),
        async run(stage) {
          const pay = (request) => stage.client(balancerName).ask('pay', request).ok();
          await pay(payment);
          const back = instances.map((name) => stage.client(name).connects('redis'));
          await stage.fault('restart-empty', 'redis');
          await Promise.all(back);
          await pay({ ...payment, amount: 5000 });
          await pay(payment);
        },
      };
      const lab = { ...idempotency, scenes: [scene] };
      const program = language === 'java' ? await buildPort(lab, client, language, () => {}, signal) : undefined;
      const run = ({ session }) => session.runInBackground({ scene: scene.id, client, program }, signal);
      const {
        history: { events },
      } = await readHistory((await withLab(lab, run)).file);
      const replies = runModelOf(events)
        .named('pay')
        .filter(({ process }) => process === balancerName);
      assert.deepEqual(
        replies.map(({ reply }) => reply.status),
        [201, 422, 201],
      );
    });
  }
});
