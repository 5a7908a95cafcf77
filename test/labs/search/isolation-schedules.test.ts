/** Runs the isolation lab with requests that no scene covers. */
import assert from 'node:assert/strict';
import { buildPort } from '../../../src/course/exercises/build-port.ts';
import { answersOf, withAnswerFile } from '../../../src/course/verification/sample-answers.ts';
import { waitUntilBlocked } from '../../../src/course/workloads/services/wait-for-events.ts';
import { isolation } from '../../../src/labs/isolation/lab.ts';
import { audit, databases, open, processesOn, report, withdraw } from '../../../src/labs/isolation/setup.ts';
import { itInFullSuite } from '../../support/full-suite.ts';
import { retryInfrastructureFailures } from '../../support/labs/infrastructure-retry.ts';
import { withLab } from '../../support/labs/with-labs.ts';
import { searchCasesOf } from '../../support/search/search-cases.ts';
import { runSearch } from '../../support/search/search-runs.ts';

/** The first request pauses before a statement. Each of the others runs until it ends or blocks. Then the first resumes. */
const schedules = [
  ['withdrawal-from-a-new-account', 'update account', withdraw(1, 200), open(3), withdraw(3, 250)],
  ['withdrawal-waits-during-an-open', 'commit', withdraw(1, 200), withdraw(2, 30), open(3), report],
  ['audit-waits-during-an-open', 'commit', withdraw(1, 30), audit, open(3), report],
  ['same-account-opened-twice', 'commit', open(3), open(3), report, open(1)],
] as const;

const names = ['A', 'B', 'C', 'D'];
const scenes = schedules.flatMap(([id, words, ...calls]) =>
  databases.map((database) => ({
    ...isolation.scenes[0],
    id: `${id}-on-${database}`,
    processes: names.slice(0, calls.length).map((name) => ({ ...processesOn(database)[0], name })),
    async run(stage) {
      const ask = (i) => stage.client(names[i]).ask(calls[i].operation, { database, ...calls[i].values });
      const pause = await stage.crashPoint('A', { side: 'before', words, service: database });
      const requests = [ask(0)];
      assert.ok(await pause.reached(requests[0]));
      for (let i = 1; i < calls.length; i++) {
        requests.push(ask(i));
        await Promise.race([requests[i].done, waitUntilBlocked(stage, names[i])]);
      }
      pause.release();
      for (const request of requests) await request.ok();
      await stage.refreshState();
    },
  })),
);

async function assertSerializable({ session, signal }, code, selected = scenes) {
  const failures: string[] = [];
  for (const { id } of selected) {
    const { verdict } = await retryInfrastructureFailures(() =>
      session.runInBackground({ scene: id, ...code }, signal),
    );
    if (verdict.name !== 'serializable') failures.push(`${id}: ${verdict.sentence.en}`);
  }
  assert.deepEqual(failures, []);
}

describe('isolation with three or more requests', function () {
  this.timeout(240_000);
  const lab = { ...isolation, scenes };

  it('the solution refuses an overdraft through a new account on Postgres', () => {
    const services = isolation.services.filter(({ id }) => id === 'postgres');
    return withLab({ ...lab, services }, (bench) => assertSerializable(bench, { client: 'solution' }, [scenes[0]]));
  });

  itInFullSuite('the TypeScript solution is serializable', () =>
    withLab(lab, (bench) => assertSerializable(bench, { client: 'solution' })),
  );

  itInFullSuite('the Java solution is serializable', () =>
    withLab(lab, async (bench) => {
      const program = await buildPort(isolation, 'solution', 'java', () => {}, bench.signal);
      await assertSerializable(bench, { client: 'solution', program });
    }),
  );

  for (const { id, file } of answersOf(isolation).filter(({ kind }) => kind === 'right')) {
    itInFullSuite(`${id} is serializable`, () =>
      withLab(lab, (bench) => withAnswerFile(lab, file, (mine) => assertSerializable(bench, { client: 'mine', mine }))),
    );
  }
});

describe('the model of the isolation lab', function () {
  this.timeout(240_000);

  it('generates a boundary value, explains the wrong result and shrinks the workload to one request', async () => {
    const sample = searchCasesOf(isolation).find(({ id }) => id.endsWith('refuses-the-whole-total'));
    const limits = { seconds: 200, seed: 1, extent: 'systematic' };
    const { result } = await withLab(isolation, (bench) => runSearch(bench, isolation, sample, limits));
    assert.ok(result.found);
    assert.match(
      result.verdict.sentence.en,
      /withdrawal of 200 from account \d returned {"status":"refused"}.* only {"status":"paid"}/,
    );
    assert.match(result.shrunk[0].en, /^The workload is a withdrawal of the whole total[^,]*$/);
    assert.deepEqual(result.faults, []);
  });
});
