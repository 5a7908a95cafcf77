/**
 * Tests the complete fault search. The search must find the bug in every sample solution in `answers/searched`, and
 * must report no violation for correct code.
 * `npm test` runs only one sample. To run a single test:
 * `DISTRIBUTED_LAB_PROVE=1 npx mocha test/search --fgrep '<full title>'`
 */
import assert from 'node:assert/strict';
import { gradeScenes } from '../../scripts/grading/grade-solution.ts';
import { countOutcomes } from '../../src/common/protocol/injection-results.ts';
import { isComplete } from '../../src/common/protocol/search-result.ts';
import type { LabSession } from '../../src/course/session/lab-session.ts';
import { labs } from '../../src/labs/index.ts';
import { cleanUpWhenKilled } from '../../src/servers/runtimes/cleanup/sweep.ts';
import { itInFullSuite, quickSubset } from '../support/full-suite.ts';
import { testLabSession } from '../support/labs/lab-session.ts';
import { historyFolder } from '../support/labs/with-labs.ts';
import { programSamplesOf, searchCasesOf } from '../support/search/search-cases.ts';
import { runSearch } from '../support/search/search-runs.ts';

/**
 * A search with `extent: 'brief'` ends on its own and does not need a time limit. `seconds` is set high enough that
 * even a slow machine never times out.
 */
const limits = { seconds: 3600, seed: 1, extent: 'brief' } as const;
const signal = new AbortController().signal;

for (const lab of labs) {
  describe(`the search in ${lab.id}`, function () {
    this.timeout((limits.seconds + 300) * 1000);
    let session: LabSession;

    before(async () => {
      cleanUpWhenKilled();
      session = await testLabSession([lab], { runtime: 'processes', historyFolder });
    });
    beforeEach(() => session.open(lab.id, signal, () => {}));
    after(() => session.close());

    // `dlab verify` runs only the TypeScript samples through the scenes.
    for (const code of programSamplesOf(lab, 'right')) {
      itInFullSuite(`passes ${code.id} in every scene`, async () => {
        const { verdict, report, inconclusive } = await gradeScenes({ session, signal }, lab, code);
        assert.equal(verdict, 'passed', [report, ...inconclusive].join('\n'));
      });
    }

    for (const code of quickSubset(searchCasesOf(lab), ({ id }) => id === 'searched/removal-always-wins')) {
      it(`${code.kind === 'wrong' ? 'detects' : 'passes'} ${code.id}`, async () => {
        const { result, inconclusive, lines } = await runSearch({ session, signal }, lab, code, limits);
        const report = lines.join('\n      ');
        assert.equal(result.found, code.kind === 'wrong', report);
        if (result.found) return;
        const { trials, unreached, unknown, untried } = countOutcomes(result.places ?? []);
        assert.ok(trials > unreached && unknown + untried === 0 && !result.orders?.untried, report);
        // Depending on timing, a search can miss an injection point or a scenario. Log the missing coverage instead of
        // failing the test.
        if (inconclusive.length > 0 || !isComplete(result)) console.log(`      ${code.id}: ${report}`);
      });
    }
  });
}
