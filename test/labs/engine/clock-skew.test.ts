/** Clock skew alone is enough to break a lock that relies on the client's clock. */
import assert from 'node:assert/strict';
import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type { FaultKind } from '../../../src/common/faults/faults.ts';
import { labsFolder } from '../../../src/common/platform/package-paths.ts';
import { scheduledScene } from '../../../src/course/lab-plan.ts';
import type { LabSession } from '../../../src/course/session/lab-session.ts';
import type { PlannedFault } from '../../../src/engine/search/fault-schedule.ts';
import type { Stage } from '../../../src/engine/stage/stage.ts';
import { redisLock } from '../../../src/labs/redis-lock/lab.ts';
import { testLabSession } from '../../support/labs/lab-session.ts';
import { clockLock } from '../../support/labs/learner-code.ts';
import { scriptedWorkload } from '../../support/labs/scripted-workload.ts';
import { redisLockInfo } from '../../support/panel/panel-views.ts';

const never = new AbortController().signal;
const key = 'lock:order-42';
/** Lease duration in milliseconds, long enough for a busy machine. */
const ttl = 20_000;

/** Makes B request the lock while A holds it. A releases the lock only after B's first attempt has completed. */
async function run(stage: Stage): Promise<void> {
  const [a, b] = [stage.client('A'), stage.client('B')];
  await a.invoke('acquire', key, ttl).ok();
  const { promise: responded, resolve } = Promise.withResolvers<void>();
  stage.listen((event) => {
    if (event.type === 'ok' && event.process === 'B') resolve();
  });
  const acquiring = b.invoke('acquire', key, ttl);
  await Promise.race([responded, acquiring.done]);
  const working = a.invoke('work', key, 300);
  const late = acquiring.ok().then(() => b.invoke('work', key, 50).ok());
  await working.ok();
  await a.invoke('release', key).ok();
  await late;
}

const skew = (kind: FaultKind, target: string): PlannedFault => ({
  kind,
  target,
  from: { when: 'start', process: target, nth: 1 },
});

const schedules: Readonly<Record<string, readonly PlannedFault[]>> = {
  'right-clocks': [],
  'a-behind': [skew('clock-behind', 'A')],
  'b-ahead': [skew('clock-ahead', 'B')],
};

describe('clock skew', function () {
  this.timeout(60_000);
  let session: LabSession;
  let folder: string;

  before(async () => {
    const { search } = redisLock;
    assert.ok(search);
    const scenes = Object.entries(schedules).map(([id, faults]) => ({
      ...scheduledScene({ ...search, workload: scriptedWorkload(run) }, { seed: 1, faults }),
      id,
    }));
    folder = await mkdtemp(join(tmpdir(), 'dlab-clocks-'));
    await writeFile(join(folder, 'clock.ts'), clockLock);
    const settings = { runtime: 'processes', historyFolder: folder };
    const info = { ...redisLockInfo, scenes: [] };
    session = await testLabSession([{ ...redisLock, scenes }], settings, undefined, undefined, [info]);
    await session.open(redisLock.id, never, () => {});
  });

  after(async () => {
    await session.close();
    await rm(folder, { recursive: true });
  });

  const outcomes = async (mine: string): Promise<string[]> => {
    const seen: string[] = [];
    for (const scene of Object.keys(schedules)) {
      const { verdict } = await session.run({ scene, client: 'mine', mine }, never);
      seen.push(`${scene}: ${verdict.name}`);
    }
    return seen;
  };

  it('breaks a lock that stores its expiration as a wall-clock time', async () => {
    assert.deepEqual(await outcomes(join(folder, 'clock.ts')), [
      'right-clocks: held-by-one',
      'a-behind: held-by-two',
      'b-ahead: held-by-two',
    ]);
  });

  it('does not break a lock that lets Redis expire the key', async () => {
    const solution = join(labsFolder, redisLock.exercise.solution);
    assert.deepEqual(await outcomes(solution), [
      'right-clocks: held-by-one',
      'a-behind: held-by-one',
      'b-ahead: held-by-one',
    ]);
  });
});
