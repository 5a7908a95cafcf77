/**
 * Tests the Go, Java and Python starter code. The default suite builds all of the shared boilerplate in
 * src/labs/frames. Only the full suite runs the starter code for every lab.
 */
import assert from 'node:assert/strict';
import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { takesPrograms } from '../../scripts/generate/operations-table.ts';
import { starterLanguages } from '../../src/course/exercises/starter-code.ts';
import { isInExercise } from '../../src/course/lab.ts';
import { labs } from '../../src/labs/index.ts';
import { prepareProgram } from '../../src/libraries/user-program.ts';
import { mine } from '../../src/protocol/catalogue.ts';
import { isFailure } from '../../src/protocol/scene-evidence.ts';
import { isFullSuite } from '../support/full-suite.ts';
import { testLabSession } from '../support/lab-session.ts';
import { starter, withDebiansPython } from '../support/starters.ts';

const never = new AbortController().signal;

describe('the starter code', function () {
  this.timeout(600_000);
  withDebiansPython();
  let folder: string;

  before(async () => {
    folder = await mkdtemp(join(tmpdir(), 'dlab-starters-'));
  });
  after(() => rm(folder, { recursive: true }));

  async function built(lab: string, extension: string): Promise<string> {
    const file = join(folder, `${lab}${extension}`);
    await writeFile(file, starter(lab, extension, 'zh-cn'));
    return prepareProgram(file, () => {}, never);
  }

  it('compiles with the ZooKeeper and Postgres clients', async () => {
    for (const extension of ['.go', '.java'])
      assert.ok(!(await built('zk-session-pause', extension)).startsWith(folder));
  });

  for (const lab of labs.filter((one) => (isFullSuite ? takesPrograms(one) : one.id === 'reliable-message'))) {
    it(`${lab.id}: gets a verdict in each language and fails at least one scene`, async () => {
      const scenes = lab.scenes.filter((scene) =>
        isFullSuite ? isInExercise(scene) : scene.id === 'dies-after-committing',
      );
      const session = await testLabSession([lab], { runtime: 'processes', historyFolder: folder });
      try {
        await session.open(lab.id, never, () => {});
        for (const extension of Object.values(starterLanguages)) {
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
