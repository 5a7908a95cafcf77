/** Runs scenes with code whose style differs from the labs' solutions. */
import assert from 'node:assert/strict';
import { mkdtemp, readFile, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { basename, join } from 'node:path';
import { formatScene } from '../../../src/cli/output/scene-result.ts';
import { labFixturesFolder, labsFolder } from '../../../src/common/platform/package-paths.ts';
import type { LabSession } from '../../../src/course/session/lab-session.ts';
import { labs } from '../../../src/labs/index.ts';
import { itInFullSuite } from '../../support/full-suite.ts';
import { retryInfrastructureFailures } from '../../support/labs/infrastructure-retry.ts';
import { testLabSession } from '../../support/labs/lab-session.ts';

const never = new AbortController().signal;
const answer = (lab: string, file: string): string => join(labFixturesFolder, lab, 'answers', file);

describe('scenes with code in other styles', function () {
  this.timeout(180_000);
  let session: LabSession;
  let folder: string;
  before(async () => {
    folder = await mkdtemp(join(tmpdir(), 'distributed-lab-styles-'));
    session = await testLabSession(labs, { runtime: 'processes', historyFolder: folder });
  });
  after(async () => {
    await session.close();
    await rm(folder, { recursive: true, force: true });
  });

  async function run(lab: string, scene: string, file: string, edit = (code: string) => code) {
    const mine = join(folder, basename(file));
    await writeFile(mine, edit(await readFile(file, 'utf8')));
    await session.open(lab, never, () => {});
    return retryInfrastructureFailures(() => session.runInBackground({ scene, client: 'mine', mine }, never));
  }

  itInFullSuite('reject wrong code that quotes its table names', async () => {
    const { verdict } = await run(
      'idempotency',
      'instance-dies',
      answer('idempotency', 'wrong/claims-beforehand.ts'),
      (code) => code.replace(/(UPDATE|INTO) (account|charge)/g, '$1 public."$2"'),
    );
    assert.equal(verdict.outcome, 'violated');
  });

  it('are undecided if the code never triggers their fault', async () => {
    const [lab, scene] = ['local-message-table', 'dies-before-committing'];
    const result = await run(lab, scene, answer(lab, 'right/one-statement-each.ts'));
    assert.partialDeepStrictEqual(formatScene({ lab, scene, client: 'mine', runtime: '', page: undefined }, result), {
      status: 'undecided',
      json: { verdict: 'holds', expected: true, incomplete: { reason: 'fault-not-injected' } },
    });
  });

  itInFullSuite('accept a consumer without a consumer group', async () => {
    const lab = 'local-message-table';
    for (const scene of ['dies-before-acknowledging', 'poison']) {
      const { verdict } = await run(lab, scene, answer(lab, 'right/xread-without-group.ts'));
      assert.deepEqual([verdict.outcome, verdict.incomplete], ['holds', undefined], verdict.sentence.en);
    }
  });

  it('retry an order that fails on a connection that a fault broke', async () => {
    const lab = 'reliable-message';
    const { verdict } = await run(
      lab,
      'checks-run-out',
      answer(lab, 'right/leaves-it-to-the-checks.ts'),
      (code) =>
        `${code.replace('export const orderService', 'const original')}
      export const orderService = (tools: ServiceTools) => {
        const service = original(tools);
        const order = (one: any) => (one.id === 'order-2' ? Promise.reject(new Error('reset')) : service.order(one));
        return { ...service, order };
      };`,
    );
    assert.equal(verdict.outcome, 'holds', verdict.sentence.en);
  });

  itInFullSuite('reject a holder that stops only when its session is lost', async () => {
    const lab = 'zk-session-pause';
    const { verdict } = await run(lab, 'cut-off', join(labsFolder, lab, 'solution.ts'), (code) =>
      code.replace('stop.abort();', "if (zookeeper.state !== 'lost') return; stop.abort();"),
    );
    assert.equal(verdict.name, 'worked-while-suspended');
  });
});
