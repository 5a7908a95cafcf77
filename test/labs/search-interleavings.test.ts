/** The orders of a search by themselves, on a real Redis: no place is struck, and nobody else is at work. */
import assert from 'node:assert/strict';
import { join } from 'node:path';
import { redisLock } from '../../src/labs/redis-lock/lab.ts';
import { labFixturesFolder, labsFolder } from '../../src/platform/package-paths.ts';
import { mine } from '../../src/protocol/catalogue.ts';
import type { SearchResult } from '../../src/protocol/search-result.ts';
import { testLabSession } from '../support/lab-session.ts';

const never = new AbortController().signal;

async function searched(file: string): Promise<SearchResult> {
  assert.ok(redisLock.search);
  const nothingElse = { faults: [], scenarios: [], faultCases: { visited: [], each: [] }, run: async () => {} };
  const search = { ...redisLock.search, ...nothingElse };
  const session = await testLabSession([{ ...redisLock, search }], { runtime: 'processes' });
  try {
    await session.open(redisLock.id, never, () => {});
    const code = {
      client: mine,
      mine: join(file.startsWith('answers/') ? labFixturesFolder : labsFolder, redisLock.id, file),
    };
    return await session.search(code, { seconds: 200, seed: 1, most: 11 }, never, () => {});
  } finally {
    await session.close();
  }
}

describe('the commands of two clients in every order', function () {
  this.timeout(400_000);

  it('break a lock that looks before it sets, and say in which', async () => {
    const result = await searched('answers/wrong/looks-then-sets.ts');
    assert.ok(result.found);
    assert.equal(result.verdict.outcome, 'violated');
    assert.match(result.shrunk[0]?.en ?? '', /in this order: [AB] GET, [AB] GET, [AB] SET/);
  });

  it('are not blamed where the code sends none', async () => {
    const result = await searched('answers/wrong/memory-only.ts');
    assert.deepEqual(result.found && result.shrunk, []);
  });

  it('do not break the solution', async () => {
    const { found, orders } = await searched('solution.ts');
    assert.deepEqual([found, orders?.all, orders?.untried], [false, 10, 0]);
  });
});
