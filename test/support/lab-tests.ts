/** What is asked of each of our labs on real servers. That it judges right whatever learners hand in, recorded runs show. */
import assert from 'node:assert/strict';
import { describeLab } from '../../src/course/catalogue.ts';
import type { Lab } from '../../src/course/lab.ts';
import type { LabSession, RunChoice } from '../../src/course/session/lab-session.ts';
import type { Claim } from '../../src/course/verification/claim.ts';
import { verifyLab } from '../../src/course/verification/verify-lab.ts';
import { labs as all } from '../../src/labs/index.ts';
import { failedClaims } from './failed-claims.ts';
import { isFullSuite } from './full-suite.ts';
import { retryInfrastructureFailures } from './infrastructure-retry.ts';
import { testLabSession } from './lab-session.ts';
import { recorded } from './read-recording.ts';
import { runSchedules } from './search-runs.ts';
import { historyFolder } from './with-labs.ts';

const never = new AbortController().signal;
/** So many seeded schedules of faults break no reference in the long proof; `npm run test:schedules` plays more. */
const schedules = 25;
/** Longest that one test takes, ms: it is many runs. */
export const labTestTimeout: number = isFullSuite ? 1_800_000 : 300_000;

/** Call in a test file. One lab follows the other on the servers that are there, as for a learner. */
export function defineLabTests(labs: readonly Lab[]): void {
  let session: LabSession;
  before(async () => {
    session = await testLabSession(labs, { runtime: 'processes', historyFolder });
  });
  after(() => session.close());

  for (const lab of labs) {
    describe(lab.id, function () {
      this.timeout(labTestTimeout);

      it('comes to what it says', () => assertExpected(session, lab, representativeRuns(lab)));

      if (!isFullSuite) return;

      it('is what it says: guides, exercise, solution, outcomes, causes, answers, reset', async () => {
        const claims: Claim[] = [];
        for await (const claim of verifyLab(lab, await describeLab(lab), withRetries(session), never, 0))
          claims.push(claim);
        assert.deepEqual(failedClaims(claims), []);
        assert.equal(claims.filter(({ claim }) => claim === 'outcome').length, lab.scenes.length * lab.clients.length);
      });

      it(`has a reference that survives ${schedules} seeded schedules of faults`, async () => {
        await session.open(lab.id, never, () => {});
        const { passed, report } = await runSchedules({ session, signal: never }, lab, {
          count: schedules,
          seed: 7,
        });
        assert.ok(passed, report);
        console.log(report);
      });
    });
  }
}

/** Retries infrastructure failures, which are likely while other test files load the machine. */
function withRetries(session: LabSession): Parameters<typeof verifyLab>[2] {
  return {
    open: (...all) => session.open(...all),
    search: (...all) => session.search(...all),
    reset: () => session.reset(),
    fingerprint: () => session.fingerprint(),
    runInBackground: (...all) => retryInfrastructureFailures(() => session.runInBackground(...all)),
  };
}

/** Each scene with the best client that breaks there, which shows that its fault strikes, or else with the best of all. */
function runsOf({ scenes, clients }: Lab): RunChoice[] {
  return scenes.map(({ id: scene, expect }) => ({
    scene,
    client: (clients.findLast(({ id }) => expect[id] === 'violated') ?? clients.at(-1))?.id ?? '',
  }));
}

/** The faults of a run as it was recorded, each with the kind of server that it strikes or whose link it strikes: 'cut >redis'. */
function faultsOf({ id, services }: Lab, { scene, client }: RunChoice): string[] {
  const kindOf = (name: string): string => services.find((service) => service.id === name)?.kind ?? '';
  return recorded(`${id}/${client}/${scene}`).events.flatMap((event) =>
    event.type === 'fault' ? `${event.fault} ${event.target.split('>').map(kindOf).join('>')}` : [],
  );
}

/**
 * The runs with a fault that no run before them has, in this lab or an earlier one; a run that breaks, if none of them does; and the
 * best client where another has broken. The other pairs are left to recorded runs and the long proof.
 */
function representativeRuns(lab: Lab): RunChoice[] {
  const earlier = all.slice(0, all.indexOf(lab));
  const known = new Set(earlier.flatMap((one) => runsOf(one).flatMap((run) => faultsOf(one, run))));
  const best = lab.clients.at(-1)?.id ?? '';
  const breaks = ({ client }: RunChoice): boolean => client !== best;
  const novel = runsOf(lab).filter((run) => {
    const before = known.size;
    for (const fault of faultsOf(lab, run)) known.add(fault);
    return known.size > before;
  });
  const shown = novel.find(breaks) ?? runsOf(lab).find(breaks) ?? runsOf(lab)[0];
  assert.ok(shown);
  const runs = novel.includes(shown) ? novel : [...novel, shown];
  return breaks(shown) ? [...runs, { ...shown, client: best }] : runs;
}

/** Plays these, and fails with the words of each that did not come to what the lab says. */
export async function assertExpected(session: LabSession, lab: Lab, choices: readonly RunChoice[]): Promise<void> {
  await session.open(lab.id, never, () => {});
  const unexpected: string[] = [];
  // Other tests go beside this one: more servers would cost more than they save.
  for (const choice of choices) {
    const { verdict, file } = await retryInfrastructureFailures(() => session.runInBackground(choice, never));
    const { expected, outcome, sentence, cause } = verdict;
    if (!expected)
      unexpected.push(`${choice.scene}, ${choice.client}: ${outcome}: ${sentence.en} ${cause?.en} ${file}`);
  }
  assert.deepEqual(unexpected, []);
}
