/**
 * Tests a client that pauses after acquiring the lock but before obtaining its fencing token. The store must still
 * reject that client's stale write.
 */

import assert from 'node:assert/strict';
import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { labsFolder } from '../../../src/common/platform/package-paths.ts';
import { mine } from '../../../src/common/protocol/client-ids.ts';
import type { Scene } from '../../../src/course/lab.ts';
import type { LabSession } from '../../../src/course/session/lab-session.ts';
import { sourceOf } from '../../../src/course/verification/sample-answers.ts';
import { order as key } from '../../../src/course/workloads/locks/protected-store.ts';
import { redisFailover } from '../../../src/labs/redis-failover/lab.ts';
import { itInFullSuite } from '../../support/full-suite.ts';
import { codesOf } from '../../support/histories/recordings.ts';
import { testLabSession } from '../../support/labs/lab-session.ts';

const never = new AbortController().signal;
/** Lease duration in milliseconds. */
const ttl = 800;

const [first, ...others] = redisFailover.scenes as [Scene, ...Scene[]];
const lateTurn: Scene = {
  ...first,
  async run(stage) {
    const [a, b] = [stage.client('A'), stage.client('B')];
    const point = await stage.crashPoint('A', { side: 'after', service: 'primary' });
    const late = a.invoke('acquire', key, ttl);
    assert.ok(await point.reached(late));
    await stage.owned(key, 'A', 'primary');
    await b.invoke('acquire', key, ttl).ok();
    await b.invoke('write', key, 'shipped by B').ok();
    point.release();
    await b.invoke('release', key).ok();
    await late.ok();
    await a.invoke('write', key, 'packed by A').ok();
    await a.invoke('release', key).ok();
  },
};

describe('a holder that gets its fencing token after its lease has expired', function () {
  this.timeout(60_000);
  let session: LabSession;
  let folder: string;

  before(async () => {
    folder = await mkdtemp(join(tmpdir(), 'dlab-late-'));
    session = await testLabSession([{ ...redisFailover, scenes: [lateTurn, ...others] }], { runtime: 'processes' });
    await session.open(redisFailover.id, never, () => {});
  });
  after(async () => {
    await session.close();
    await rm(folder, { recursive: true });
  });

  itInFullSuite("cannot overwrite a later holder's write in the solution or any correct sample solution", async () => {
    const right = codesOf(redisFailover).filter(({ kind }) => kind === 'right');
    const files = [join(labsFolder, redisFailover.exercise.solution), ...right.map(({ file }) => file)];
    const runs = files.map(async (file, i) => {
      const whole = join(folder, `${i}.ts`);
      await writeFile(whole, sourceOf(redisFailover, file));
      const { verdict } = await session.runInBackground({ scene: lateTurn.id, client: mine, mine: whole }, never);
      return verdict.outcome === 'holds' ? [] : [`${file}: ${verdict.sentence.en}`];
    });
    assert.deepEqual((await Promise.all(runs)).flat(), []);
  });
});
