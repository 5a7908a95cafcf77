/** Processes that go from one unwatched run to the next: ours do, a learner's never. */
import assert from 'node:assert/strict';
import { join } from 'node:path';
import type { Lab } from '../../src/engine/lab.ts';
import type { Choice, Laboratory } from '../../src/engine/laboratory.ts';
import { labs } from '../../src/labs/index.ts';
import { clientEntry, labsFolder } from '../../src/paths.ts';
import { mine } from '../../src/protocol/catalogue.ts';
import { testLaboratory } from '../support/laboratory.ts';
import { treeOf } from '../support/processes.ts';

const never = new AbortController().signal;
/** A process that has left a run may not be at rest yet when the next begins; it is by one of so many. */
const runs = 8;

const clients = (): number[] =>
  treeOf(process.pid).flatMap(({ pid, command }) => (command.includes(clientEntry) ? [pid] : []));

describe('a client process between two runs', function () {
  this.timeout(120_000);
  let laboratory: Laboratory | undefined;
  afterEach(() => laboratory?.close());

  /** Opens a lab whose first scene notes the client processes that there are. What it returns plays that, and resolves with them. */
  async function opened(id: string): Promise<{ lab: Lab; play(whose: Omit<Choice, 'scene'>): Promise<number[]> }> {
    const lab = labs.find((known) => known.id === id);
    const first = lab?.scenes[0];
    assert.ok(lab && first);
    let alive: number[] = [];
    const noting: typeof first = {
      ...first,
      play(stage) {
        alive = clients();
        return first.play(stage);
      },
    };
    const own = await testLaboratory([{ ...lab, scenes: lab.scenes.with(0, noting) }], { runtime: 'processes' });
    laboratory = own;
    await own.open(id, never, () => {});
    return {
      lab,
      async play(whose) {
        const { verdict } = await own.runAside({ scene: first.id, ...whose }, never);
        assert.equal(verdict.outcome, 'holds', verdict.sentence.en);
        return alive;
      },
    };
  }

  for (const id of ['redis-lock', 'zk-lock', 'saga']) {
    it(`is used again where it has run only code of ours, and ends with the laboratory: ${id}`, async () => {
      const { play } = await opened(id);
      let known = await play({ client: 'reference' });
      let isAnyNew = true;
      for (let run = 1; run < runs && isAnyNew; run++) {
        const now = await play({ client: 'reference' });
        isAnyNew = now.some((pid) => !known.includes(pid));
        known = [...known, ...now];
      }
      assert.equal(isAnyNew, false);
      await laboratory?.close();
      assert.deepEqual(clients(), []);
    });
  }

  it('is gone where it has run a learner’s code, even one of our files', async () => {
    const { lab, play } = await opened('redis-lock');
    assert.equal((await play({ client: mine, mine: join(labsFolder, lab.exercise.solution) })).length, 3);
    assert.deepEqual(clients(), []);
  });
});
