/**
 * Runs the Java, Python and Go solutions through every exercise scene and the complete fault search. To run one test:
 * `DISTRIBUTED_LAB_PROVE=1 npx mocha test/search/solutions.test.ts --fgrep 'saga in go'`
 */
import assert from 'node:assert/strict';
import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { gradeScenes } from '../../scripts/grading/grade-solution.ts';
import { labsFolder } from '../../src/common/platform/package-paths.ts';
import { exerciseLanguages, projectLanguages } from '../../src/common/protocol/exercise-languages.ts';
import { solvesExercise } from '../../src/common/protocol/search-result.ts';
import { labs } from '../../src/labs/index.ts';
import { cleanUpWhenKilled } from '../../src/servers/runtimes/cleanup/sweep.ts';
import { itInFullSuite } from '../support/full-suite.ts';
import { testLabSession } from '../support/labs/lab-session.ts';
import { historyFolder } from '../support/labs/with-labs.ts';
import { runSearch } from '../support/search/search-runs.ts';

/** The search ends on its own, long before the time limit. */
const limits = { seconds: 3600, seed: 1, extent: 'brief' } as const;
const signal = new AbortController().signal;

describe('the solution for', function () {
  this.timeout((limits.seconds + 600) * 1000);

  for (const lab of labs) {
    for (const language of projectLanguages) {
      const { extension } = exerciseLanguages[language];
      const solution = join(labsFolder, lab.id, `solution${extension}`);
      if (!existsSync(solution)) continue;

      itInFullSuite(`${lab.id} in ${language} passes every scene and the complete search`, async () => {
        cleanUpWhenKilled();
        await using cleanup = new AsyncDisposableStack();
        const code = { id: language, kind: 'right', file: solution } as const;
        const session = await testLabSession([lab], { runtime: 'processes', historyFolder });
        cleanup.defer(() => session.close());
        await session.open(lab.id, signal, () => {});

        const { verdict, report, inconclusive } = await gradeScenes({ session, signal }, lab, code);
        assert.equal(verdict, 'passed', [report, ...inconclusive].join('\n'));
        const { result, lines } = await runSearch({ session, signal }, lab, code, limits);
        assert.ok(!result.found && solvesExercise(result), lines.join('\n'));
      });
    }
  }
});
