/** Runs only the interleaving phase of the search on a real Redis, with no faults or other workload. */
import assert from 'node:assert/strict';
import { join } from 'node:path';
import { labFixturesFolder, labsFolder } from '../../../src/common/platform/package-paths.ts';
import { mine } from '../../../src/common/protocol/client-ids.ts';
import type { SearchResult } from '../../../src/common/protocol/search-result.ts';
import { redisLock } from '../../../src/labs/redis-lock/lab.ts';
import { itInFullSuite } from '../../support/full-suite.ts';
import { testLabSession } from '../../support/labs/lab-session.ts';
import { scriptedWorkload } from '../../support/labs/scripted-workload.ts';
import { narrowSearch } from '../../support/search/narrow-search.ts';

const never = new AbortController().signal;

async function searchFile(file: string): Promise<SearchResult> {
  const { search: race } = narrowSearch(redisLock, 'race');
  assert.ok(race);
  const search = { ...race, faults: [], workload: scriptedWorkload(async () => {}) };
  const session = await testLabSession([{ ...redisLock, search }], { runtime: 'processes' });
  try {
    await session.open(redisLock.id, never, () => {});
    const code = {
      client: mine,
      mine: join(file.startsWith('answers/') ? labFixturesFolder : labsFolder, redisLock.id, file),
    };
    return await session.search(code, { seconds: 3600, seed: 1, maxRuns: 11 }, never, () => {});
  } finally {
    await session.close();
  }
}

describe('the interleaving search with two clients', function () {
  this.timeout(400_000);

  // In the default suite, `search-mechanisms.test.ts` covers a failing interleaving.
  itInFullSuite('breaks a check-then-set lock and reports the interleaving', async () => {
    const result = await searchFile('answers/wrong/looks-then-sets.ts');
    assert.ok(result.found);
    assert.equal(result.verdict.outcome, 'violated');
    assert.match(result.shrunk[0]?.en ?? '', /in this order: [AB] GET, [AB] GET, [AB] SET/);
  });

  itInFullSuite('reports no interleaving if the code sends no commands', async () => {
    const result = await searchFile('answers/wrong/memory-only.ts');
    assert.deepEqual(result.found && result.shrunk, []);
  });

  it('passes the solution', async () => {
    const { found, orders } = await searchFile('solution.ts');
    assert.deepEqual([found, orders?.all, orders?.untried], [false, 10, 0]);
  });
});
