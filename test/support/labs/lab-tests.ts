/**
 * Tests that run every built-in lab against real servers. Verdicts for learners' code are tested separately, using
 * recorded runs.
 */
import assert from 'node:assert/strict';
import { readHistory } from '../../../src/common/history/read.ts';
import { describeLab } from '../../../src/course/catalogue.ts';
import { declaredClients, type Lab } from '../../../src/course/lab.ts';
import type { RunChoice } from '../../../src/course/session/choices.ts';
import type { LabSession } from '../../../src/course/session/lab-session.ts';
import type { Claim } from '../../../src/course/verification/claim.ts';
import { verifyLab } from '../../../src/course/verification/verify-lab.ts';
import { labs as all } from '../../../src/labs/index.ts';
import { isFullSuite } from '../full-suite.ts';
import { recorded } from '../histories/read-recording.ts';
import { runSchedules } from '../search/search-runs.ts';
import { failedClaims } from './failed-claims.ts';
import { retryInfrastructureFailures } from './infrastructure-retry.ts';
import { testLabSession } from './lab-session.ts';
import { historyFolder } from './with-labs.ts';

const never = new AbortController().signal;
/**
 * The number of seeded fault schedules that each reference implementation must pass in the full suite. `npm run
 * test:schedules` runs more schedules.
 */
const schedules = 25;
/** Timeout per test in milliseconds. Each test includes many runs. */
export const labTestTimeout: number = isFullSuite ? 1_800_000 : 300_000;

const usesZooKeeper = ({ services }: Lab): boolean => services.some(({ kind }) => kind === 'zookeeper');

/**
 * Defines the tests for the given labs. The labs run in sequence and reuse servers, as they do for a learner.
 * @param driver the ZooKeeper driver that the clients are expected to use
 */
export function defineLabTests(labs: readonly Lab[], driver = 'node-zookeeper-client'): void {
  let session: LabSession;
  before(async () => {
    session = await testLabSession(labs, { runtime: 'processes', historyFolder });
  });
  after(() => session.close());

  for (const lab of labs) {
    describe(lab.id, function () {
      this.timeout(labTestTimeout);

      it('produces the expected outcomes', async () => {
        const files = await assertExpected(session, lab, representativeRuns(lab));
        if (!usesZooKeeper(lab)) return;
        const histories = await Promise.all(files.map((file) => readHistory(file)));
        const used = histories.flatMap(({ history }) => history.header.services.flatMap((one) => one.library ?? []));
        assert.deepEqual(new Set(used), new Set([driver]));
      });

      if (!isFullSuite) return;

      it('passes verification of its guides, exercise, solution, outcomes, causes, sample solutions and reset', async () => {
        const claims: Claim[] = [];
        for await (const claim of verifyLab(lab, await describeLab(lab), withRetries(session), never, 0))
          claims.push(claim);
        assert.deepEqual(failedClaims(claims), []);
        assert.equal(
          claims.filter(({ claim }) => claim === 'outcome').length,
          lab.scenes.length * declaredClients(lab).length,
        );
      });

      it(`has a reference that passes ${schedules} seeded fault schedules`, async () => {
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

/**
 * Wraps a session so that runs are retried after infrastructure failures. Such failures are common when parallel tests
 * overload the machine.
 */
function withRetries(session: LabSession): Parameters<typeof verifyLab>[2] {
  return {
    open: (...all) => session.open(...all),
    search: (...all) => session.search(...all),
    reset: () => session.reset(),
    fingerprint: () => session.fingerprint(),
    runInBackground: (...all) => retryInfrastructureFailures(() => session.runInBackground(...all)),
  };
}

/**
 * Pairs each scene with the most robust client that is expected to fail it. The failure proves that the scene's fault
 * takes effect. If no client is expected to fail, the scene is paired with the lab's most robust client.
 */
function runsOf(lab: Lab): RunChoice[] {
  const clients = declaredClients(lab);
  return lab.scenes.map(({ id: scene, expect }) => ({
    scene,
    client: (clients.findLast(({ id }) => expect[id] === 'violated') ?? clients.at(-1))?.id ?? '',
  }));
}

/** Returns a recorded run's faults, each with the kind of server or link that it targets, such as 'cut >redis'. */
function faultsOf({ id, services }: Lab, { scene, client }: RunChoice): string[] {
  const kindOf = (name: string): string => services.find((service) => service.id === name)?.kind ?? '';
  return recorded(`${id}/${client}/${scene}`).events.flatMap((event) =>
    event.type === 'fault' ? `${event.fault} ${event.target.split('>').map(kindOf).join('>')}` : [],
  );
}

/**
 * Selects a representative subset of a lab's runs:
 * - Every run that injects a new kind of fault. A fault is new if no earlier run in any lab injects it.
 * - At least one failing run.
 * - A run of the failing scene with the lab's most robust client.
 * Recordings and the full suite cover the remaining combinations of scenes and clients.
 */
function representativeRuns(lab: Lab): RunChoice[] {
  const earlier = all.slice(0, all.indexOf(lab));
  const known = new Set(earlier.flatMap((one) => runsOf(one).flatMap((run) => faultsOf(one, run))));
  const best = declaredClients(lab).at(-1)?.id ?? '';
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

/** Asserts that each run has its expected outcome, and returns the paths of the histories. */
export async function assertExpected(session: LabSession, lab: Lab, choices: readonly RunChoice[]): Promise<string[]> {
  await session.open(lab.id, never, () => {});
  const unexpected: string[] = [];
  const files: string[] = [];
  // Run the scenes sequentially. Other tests are already running in parallel, so starting more servers would only slow
  // this test down.
  for (const choice of choices) {
    const { verdict, file } = await retryInfrastructureFailures(() => session.runInBackground(choice, never));
    files.push(file);
    const { expected, outcome, sentence, cause } = verdict;
    if (outcome === 'violated') assert.ok(verdict.keys, `the verdict in ${file} has no subjects`);
    if (!expected)
      unexpected.push(`${choice.scene}, ${choice.client}: ${outcome}: ${sentence.en} ${cause?.en} ${file}`);
  }
  assert.deepEqual(unexpected, []);
  return files;
}
