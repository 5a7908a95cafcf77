/**
 * Runs what settles each code review. test/e2e/unseen-code.test.ts covers one review in `npm test`. To run a
 * part: `DISTRIBUTED_LAB_PROVE=1 npx mocha test/search/reviews.test.ts --fgrep 'redis-lock/'`
 */
import assert from 'node:assert/strict';
import { reviewSearch, solvesExercise } from '../../src/common/protocol/search-result.ts';
import { searchSummary } from '../../src/common/verdicts/search-summary.ts';
import { buildPort } from '../../src/course/exercises/build-port.ts';
import { readReviews } from '../../src/course/lessons/read-reviews.ts';
import { labs } from '../../src/labs/index.ts';
import { cleanUpWhenKilled } from '../../src/servers/runtimes/cleanup/sweep.ts';
import { itInFullSuite } from '../support/full-suite.ts';
import { testLabSession } from '../support/labs/lab-session.ts';
import { historyFolder } from '../support/labs/with-labs.ts';

const { signal } = new AbortController();
const reviews = await Promise.all(labs.map(readReviews));

describe('the code review', function () {
  this.timeout(600_000);

  for (const [i, lab] of labs.entries()) {
    for (const { id: client, safe, scene, marks } of reviews[i] ?? []) {
      for (const { language, file } of marks) {
        itInFullSuite(
          `${file} ${safe ? 'passes the complete search and its scene' : 'fails its known schedule and the search'}`,
          async () => {
            cleanUpWhenKilled();
            await using cleanup = new AsyncDisposableStack();
            const program = language === 'java' ? await buildPort(lab, client, language, () => {}, signal) : undefined;
            const session = await testLabSession([lab], { runtime: 'processes', historyFolder });
            cleanup.defer(() => session.close());
            await session.open(lab.id, signal, () => {});

            if (!safe) {
              const known = await session.search(
                { client, program },
                { ...reviewSearch, extent: 'replay' },
                signal,
                () => {},
              );
              const advice = `Run: node scripts/known-failures.ts '${lab.id}/${client} in ${language}$'`;
              assert.deepEqual([known.found, known.tries], [true, 2], `The known failure is stale. ${advice}`);
            }
            const result = await session.search({ client, program }, reviewSearch, signal, () => {});
            assert.deepEqual([result.found, solvesExercise(result)], [!safe, safe], searchSummary(result).en);
            // The first run has no faults, so a failure there means that the code does not work at all.
            assert.ok(result.tries > 1, searchSummary(result).en);
            if (!safe) return;
            const { verdict } = await session.run({ scene, client, program }, signal);
            assert.deepEqual([verdict.outcome, verdict.incomplete], ['holds', undefined], verdict.sentence.en);
          },
        );
      }
    }
  }
});
