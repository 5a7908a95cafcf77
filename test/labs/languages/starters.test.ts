/** Tests every lab's Go, Java and Python starter code in the full suite. */
import assert from 'node:assert/strict';
import { existsSync } from 'node:fs';
import { mkdtemp, readFile, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { takesPrograms } from '../../../scripts/generate/operations-table.ts';
import { labsFolder } from '../../../src/common/platform/package-paths.ts';
import { mine } from '../../../src/common/protocol/client-ids.ts';
import { isFailure } from '../../../src/common/verdicts/scene-evidence.ts';
import { isInExercise } from '../../../src/course/lab.ts';
import { prepareProgram } from '../../../src/engine/toolchains/user-program.ts';
import { labs } from '../../../src/labs/index.ts';
import { testLabSession } from '../../support/labs/lab-session.ts';
import { writeStarter } from '../../support/labs/starters.ts';

const never = new AbortController().signal;

describe('the starter code', function () {
  this.timeout(600_000);
  let folder: string;

  before(async () => {
    folder = await mkdtemp(join(tmpdir(), 'dlab-starters-'));
  });
  after(() => rm(folder, { recursive: true }));

  async function built(lab: string, extension: string): Promise<string> {
    return prepareProgram(writeStarter(folder, lab, extension, 'zh-cn'), () => {}, never);
  }

  it('compiles with the ZooKeeper and Postgres clients', async () => {
    for (const extension of ['.go', '.java'])
      assert.ok(!(await built('zk-session-pause', extension)).startsWith(folder));
  });

  it("does not record the JDBC driver's connection setup as a command of the exercise", async () => {
    const session = await testLabSession(labs, { runtime: 'processes', historyFolder: folder });
    try {
      await session.open('tcc', never, () => {});
      // Concurrent requests make the service open a second connection.
      const choice = { scene: 'cancel-beside-try', client: mine, program: await built('tcc', '.java') };
      const history = await readFile((await session.runInBackground(choice, never)).file, 'utf8');
      assert.match(history, /UPDATE account/);
      assert.ok(!history.includes('SET application_name'));
    } finally {
      await session.close();
    }
  });

  for (const lab of labs.filter(takesPrograms)) {
    it(`${lab.id}: gets a verdict in each language and fails at least one scene`, async () => {
      const scenes = lab.scenes.filter(isInExercise);
      const session = await testLabSession([lab], { runtime: 'processes', historyFolder: folder });
      try {
        await session.open(lab.id, never, () => {});
        for (const extension of ['.go', '.java', '.py']) {
          if (!existsSync(join(labsFolder, lab.id, `exercise${extension}`))) continue;
          const program = await built(lab.id, extension);
          const runs = await Promise.all(
            scenes.map(({ id }) => session.runInBackground({ scene: id, client: mine, program }, never)),
          );
          const report = `${extension}: ${runs.map(({ verdict }) => verdict.sentence.en).join(' ')}`;
          assert.ok(
            runs.every(({ verdict }) => verdict.outcome === 'holds' || isFailure(verdict)),
            report,
          );
          assert.ok(
            runs.some(({ verdict }) => verdict.outcome === 'violated'),
            report,
          );
        }
      } finally {
        await session.close();
      }
    });
  }
});
