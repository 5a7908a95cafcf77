/** What is asked of each of our labs on real servers. That it judges right whatever learners hand in, recorded runs show. */
import assert from 'node:assert/strict';
import { type Claim, verifyLab } from '../../src/authoring/verify.ts';
import { describeLab } from '../../src/engine/catalogue.ts';
import type { Lab, Scene } from '../../src/engine/lab.ts';
import type { Laboratory } from '../../src/engine/laboratory.ts';
import { findScene } from '../../src/engine/lookup.ts';
import { testLaboratory } from './laboratory.ts';
import { proving } from './proving.ts';
import { refuted } from './refuted.ts';
import { survive } from './schedules.ts';

const never = new AbortController().signal;
/** So many seeded schedules of faults break no reference in the long proof; `npm run test:schedules` plays more. */
const schedules = 25;
/** Clients between the naive one and the reference, which show smaller mistakes, are left to recorded runs and the long proof. */
const played = ({ clients }: Lab): Lab['clients'] =>
  proving ? clients : clients.filter((_, i) => i % (clients.length - 1) === 0);
/** By lab, a scene for each way of striking a server: in containers that is something else. Each kind of server has its contract. */
const struck: Readonly<Record<string, string>> = {
  'redis-failover': 'acknowledged',
  xa: 'database-restarts',
  'cap-consul': 'deposed-leader',
};
/** Longest that one test takes, ms: it is many runs. */
const limit = proving ? 1_800_000 : 300_000;

/** Call in a test file, once for a lab. */
export function proveLab(lab: Lab): void {
  describe(lab.id, function () {
    this.timeout(limit);

    it('comes to what it says, each scene with each client', async () => {
      assert.deepEqual(await playAll(lab, 'processes', lab.scenes, played(lab)), []);
    });

    if (proving || lab.id in struck) {
      it(`does so in containers${proving ? '' : ', where a server is struck'}`, async () => {
        const scenes = proving ? lab.scenes : [findScene(lab, struck[lab.id] ?? '')];
        assert.deepEqual(await playAll(lab, 'containers', scenes, proving ? lab.clients : lab.clients.slice(-1)), []);
      });
    }

    if (!proving) return;

    it('is what it says: guides, exercise, solution, outcomes, causes, answers, reset', async () => {
      const claims: Claim[] = [];
      await inLaboratory(lab, 'processes', async (laboratory) => {
        for await (const claim of verifyLab(lab, await describeLab(lab), laboratory, never, 0)) claims.push(claim);
      });
      assert.deepEqual(refuted(claims), []);
      assert.equal(claims.filter(({ claim }) => claim === 'outcome').length, lab.scenes.length * lab.clients.length);
    });

    if (!lab.search) return;
    it(`has a reference that survives ${schedules} seeded schedules of faults`, async () => {
      const { tried, found } = await survive(lab, { tries: schedules, seed: 7 });
      assert.equal(found, undefined, found && `${found.verdict.sentence.en} ${JSON.stringify(found.faults)}`);
      assert.equal(tried, schedules);
    });
  });
}

/** Plays scenes with these clients, side by side; answers which runs did not come to what the lab says, and in which words. */
async function playAll(
  lab: Lab,
  runtime: string,
  scenes: readonly Scene[],
  clients: Lab['clients'],
): Promise<string[]> {
  return inLaboratory(lab, runtime, async (laboratory) => {
    const runs = scenes.flatMap((scene) =>
      clients.map(async ({ id: client }) => {
        const { verdict, file } = await laboratory.runAside({ scene: scene.id, client }, never);
        const { expected, outcome, sentence, cause } = verdict;
        return expected ? [] : [`${scene.id}, ${client}: ${outcome}: ${sentence.en} ${cause?.en ?? ''} ${file}`];
      }),
    );
    return (await Promise.all(runs)).flat();
  });
}

async function inLaboratory<T>(lab: Lab, runtime: string, work: (laboratory: Laboratory) => Promise<T>): Promise<T> {
  const laboratory = await testLaboratory([lab], { runtime });
  try {
    await laboratory.open(lab.id, never, () => {});
    return await work(laboratory);
  } finally {
    await laboratory.close();
  }
}
