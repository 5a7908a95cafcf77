/** Correct code must pass even if servers and connections recover in an unusual order. */
import assert from 'node:assert/strict';
import { join } from 'node:path';
import { labsFolder } from '../../../src/common/platform/package-paths.ts';
import { mine } from '../../../src/common/protocol/client-ids.ts';
import type { Lab, Scene } from '../../../src/course/lab.ts';
import { EnsembleHarness } from '../../../src/course/workloads/registry/ensemble-harness.ts';
import { newAddress } from '../../../src/course/workloads/registry/partition-scenes.ts';
import { waitForEvent } from '../../../src/course/workloads/services/wait-for-events.ts';
import { cap, registry } from '../../../src/labs/cap/lab.ts';
import { redisFailover } from '../../../src/labs/redis-failover/lab.ts';
import { itInFullSuite } from '../../support/full-suite.ts';
import { retryInfrastructureFailures } from '../../support/labs/infrastructure-retry.ts';
import { testLabSession } from '../../support/labs/lab-session.ts';
import { historyFolder } from '../../support/labs/with-labs.ts';

const never = new AbortController().signal;

async function assertSolutionPasses(lab: Lab, scene: Scene) {
  const scenes = lab.scenes.map((one) => (one.id === scene.id ? scene : one));
  const session = await testLabSession([{ ...lab, scenes }], { runtime: 'processes', historyFolder });
  try {
    await session.open(lab.id, never, () => {});
    const choice = { scene: scene.id, client: mine, mine: join(labsFolder, lab.exercise.solution) };
    const { verdict, file } = await retryInfrastructureFailures(() => session.runInBackground(choice, never));
    assert.equal(verdict.outcome, 'holds', `${verdict.sentence.en} ${file}`);
  } finally {
    await session.close();
  }
}

describe('recovery timing', function () {
  this.timeout(300_000);

  it('redis-failover: waits for the resumed holder to reconnect before it releases the lock', async () => {
    const scene = redisFailover.scenes.find(({ id }) => id === 'lost-lock');
    assert.ok(scene);
    await assertSolutionPasses(redisFailover, {
      ...scene,
      async run(stage) {
        const completed = (process: string, operation: string, count = 1) =>
          waitForEvent(stage, (e) => e.type === 'ok' && e.process === process && e.operation === operation, count);
        await Promise.all([
          completed('B', 'acquire').then(() => stage.fault('cut', 'A>primary')),
          completed('A', 'work', 2).then(() => stage.heal('cut', 'A>primary')),
          scene.run(stage),
        ]);
      },
    });
  });

  itInFullSuite('cap: moves the service if the original leader still leads after a partition', async () => {
    const [scene] = cap.scenes;
    assert.ok(scene && cap.search);
    await assertSolutionPasses(cap, {
      ...scene,
      check: cap.search.check,
      async run(stage) {
        const ensemble = await EnsembleHarness.begin(stage, registry);
        await stage.fault('cut', ensemble.leader);
        await Promise.all([ensemble.move(newAddress), stage.heal('cut', ensemble.leader)]);
        await ensemble.waitForAddress(ensemble.leader, newAddress);
        await ensemble.lookupUntilAnswered(ensemble.leader);
      },
    });
  });
});
