import assert from 'node:assert/strict';
import { join } from 'node:path';
import { labFixturesFolder } from '../../../src/common/platform/package-paths.ts';
import { withAnswerFile } from '../../../src/course/verification/sample-answers.ts';
import { labs } from '../../../src/labs/index.ts';
import { redlock } from '../../../src/labs/redlock/lab.ts';
import { itInFullSuite } from '../../support/full-suite.ts';
import { testLabSession } from '../../support/labs/lab-session.ts';
import { defineLabTests } from '../../support/labs/lab-tests.ts';
import { historyFolder } from '../../support/labs/with-labs.ts';

defineLabTests(labs.filter(({ track }) => track === 'locks'));

describe('a client that declines the votes of restarted masters', function () {
  this.timeout(240_000);

  itInFullSuite('redlock: is inconclusive while all masters are new, and then passes restarted-empty', async () => {
    const { signal } = new AbortController();
    const session = await testLabSession([redlock], { runtime: 'processes', historyFolder });
    try {
      await session.open(redlock.id, signal, () => {});
      const outcomes: string[] = [];
      await withAnswerFile(redlock, join(labFixturesFolder, 'redlock', 'checks-uptime.diff'), async (mine) => {
        // The scene's lease lasts 30 s, and each inconclusive run takes at least 5 s.
        do {
          const { verdict } = await session.runInBackground({ scene: 'restarted-empty', client: 'mine', mine }, signal);
          outcomes.push(verdict.outcome);
        } while (outcomes.at(-1) === 'unknown' && outcomes.length < 10);
      });
      assert.equal(outcomes.at(-1), 'holds', String(outcomes));
    } finally {
      await session.close();
    }
  });
});
