/** Clients that share a process are recorded separately, but a fault in the process affects all of them. */
import assert from 'node:assert/strict';
import { join, resolve } from 'node:path';
import { readHistory } from '../../../src/common/history/read.ts';
import { clientEntry, labFixturesFolder, labsFolder } from '../../../src/common/platform/package-paths.ts';
import { mine } from '../../../src/common/protocol/client-ids.ts';
import type { HistoryEvent } from '../../../src/common/protocol/history.ts';
import type { Lab, Scene } from '../../../src/course/lab.ts';
import type { LabSession } from '../../../src/course/session/lab-session.ts';
import { redisLock } from '../../../src/labs/redis-lock/lab.ts';
import { testLabSession } from '../../support/labs/lab-session.ts';
import { treeOf } from '../../support/processes.ts';

const never = new AbortController().signal;
let processes = 0;

function shared(scene: Scene | undefined): Scene {
  assert.ok(scene);
  return {
    ...scene,
    sharing: [['A', 'B']],
    run(stage) {
      processes = treeOf(process.pid).filter(({ command }) => command.includes(clientEntry)).length;
      return scene.run(stage);
    },
  };
}

const lab: Lab = { ...redisLock, scenes: redisLock.scenes.map(shared) };

describe('clients that share a process', function () {
  this.timeout(60_000);
  let session: LabSession | undefined;
  before(async () => {
    session = await testLabSession([lab], { runtime: 'processes' });
    await session.open(lab.id, never, () => {});
  });
  after(() => session?.close());

  async function run(scene: string, file = redisLock.exercise.solution): Promise<readonly HistoryEvent[]> {
    const done = await session?.run({ scene, client: mine, mine: resolve(labsFolder, file) }, never);
    assert.ok(done?.file);
    return (await readHistory(done.file)).history.events;
  }

  it('are recorded under their own names, with their own commands and source lines', async () => {
    const events = await run('one-at-a-time');
    assert.equal(processes, 2);
    for (const name of ['A', 'B', 'C']) {
      const own = events.filter((event) => event.type === 'ok' && event.process === name);
      assert.ok(
        own.some((event) => 'operation' in event && event.operation === 'acquire'),
        name,
      );
      const set = own.find((event) => 'operation' in event && event.operation === 'redis.set');
      assert.ok(set?.type === 'ok' && set.line?.file === 'redis-lock/solution.ts', JSON.stringify(set));
    }
    assert.equal(events.findLast(({ type }) => type === 'verdict')?.type, 'verdict');
  });

  it('do not share module state', async () => {
    const events = await run('one-at-a-time', join(labFixturesFolder, 'redis-lock/answers/wrong/memory-only.ts'));
    // This in-memory lock works only if clients share module state. Overlapping critical sections therefore prove that
    // clients A and B have separate state.
    const held = (name: string, operation: string, type: string) =>
      events.findIndex((event) => {
        const own = 'operation' in event && event.process === name && event.operation === operation;
        return own && event.type === type;
      });
    const [a, b] = ['A', 'B'].map((name) => ({
      from: held(name, 'acquire', 'ok'),
      until: held(name, 'release', 'invoke'),
    }));
    assert.ok(a && b && a.from > 0 && b.from > 0 && a.from < b.until && b.from < a.until, JSON.stringify([a, b]));
  });

  it('exit together', async () => {
    const events = await run('crash');
    const exits = events.flatMap((event) => (event.type === 'life' && event.phase === 'exit' ? [event.of] : []));
    assert.deepEqual(exits.slice(0, 2), ['A', 'B']);
  });
});
