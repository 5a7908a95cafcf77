import assert from 'node:assert/strict';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { runSuite } from '../../scripts/tests/run-suite.ts';
import { titlePattern } from '../../scripts/tests/stages.ts';
import type { Tally } from '../../scripts/tests/tally.ts';

interface Sum {
  readonly passed: number;
  readonly failed: number;
}

interface Case {
  readonly what: string;
  readonly tests: string;
  readonly expected: Sum;
  /** Timeout for the whole suite in milliseconds. */
  readonly limit?: number;
}

const cases: readonly Case[] = [
  {
    what: 'counts passed and failed tests',
    tests: `it('a', () => {}); it('b', () => {}); it('c', () => { throw new Error('no'); });`,
    expected: { passed: 2, failed: 1 },
  },
  {
    what: 'counts a skipped test as a failure',
    tests: `it('a', () => {}); it.skip('b', () => {}); it('c', function () { this.skip(); });`,
    expected: { passed: 1, failed: 2 },
  },
  {
    what: 'counts a failing hook as a failure',
    tests: `before(() => { throw new Error('no'); }); it('a', () => {});`,
    expected: { passed: 0, failed: 1 },
  },
  { what: 'counts a file without tests as a failure', tests: '', expected: { passed: 0, failed: 1 } },
  {
    what: 'counts a file that cannot be loaded as a failure',
    tests: `throw new Error('no');`,
    expected: { passed: 0, failed: 1 },
  },
  {
    what: 'counts an early exit as an additional failure',
    tests: `it('a', () => {}); it('b', () => process.exit(0));`,
    expected: { passed: 1, failed: 1 },
  },
  {
    what: 'kills a hanging suite and counts an additional failure',
    tests: `it('a', () => { for (;;); });`,
    limit: 2000,
    expected: { passed: 0, failed: 1 },
  },
  {
    what: 'kills a process that keeps running after its tests and counts an additional failure',
    tests: `it('a', () => { setInterval(() => {}, 1000); });`,
    expected: { passed: 1, failed: 1 },
  },
];

async function sum(tally: Promise<Tally>): Promise<Sum> {
  const { passed, failures } = await tally;
  return { passed, failed: failures.length };
}

describe('runSuite', () => {
  const tallies = new Map<Case, Promise<Sum>>();
  let baseFolder: string;

  // Run all cases in parallel, because each needs its own Mocha process, which takes half a second to start.
  before(() => {
    baseFolder = mkdtempSync(join(tmpdir(), 'distributed-lab-'));
    for (const one of cases) {
      const folder = mkdtempSync(join(baseFolder, 'suite-'));
      writeFileSync(join(folder, 'some.test.mjs'), one.tests);
      const suite = { name: 'some', files: ['*.test.mjs'], needs: [], timeout: 30_000, limit: one.limit ?? 30_000 };
      tallies.set(one, sum(runSuite(suite, { folder, grace: 200 })));
    }
  });
  after(() => rmSync(baseFolder, { recursive: true }));

  for (const one of cases) {
    it(one.what, async () => assert.deepEqual(await tallies.get(one), one.expected));
  }

  it('adds up the results of parallel files, even if one fails or exits early', async () => {
    const folder = mkdtempSync(join(baseFolder, 'suite-'));
    writeFileSync(join(folder, 'a.test.mjs'), `it('a', () => {}); it('b', () => { throw new Error('no'); });`);
    writeFileSync(join(folder, 'b.test.mjs'), `it('a', () => {}); it('b', () => process.exit(0));`);
    writeFileSync(join(folder, 'c.test.mjs'), `it('a', () => {});`);
    const suite = {
      name: 'some',
      files: ['*.test.mjs'],
      needs: [],
      timeout: 9_000,
      limit: 9_000,
      processes: 'per-file',
    };
    assert.deepEqual(await sum(runSuite(suite, { folder })), { passed: 3, failed: 2 });
  });

  it('appends the details from a hook to the failure of its test', async () => {
    const folder = mkdtempSync(join(baseFolder, 'suite-'));
    writeFileSync(
      join(folder, 'a.test.mjs'),
      `import { addFailureDetails } from '${import.meta.resolve('../../scripts/tests/failure-details.ts')}';
afterEach(function () { addFailureDetails(this.currentTest, 'State', [this.currentTest.title]); });
it('a', () => { throw new Error('no'); }); it('b', () => {}); it('c', () => { throw new Error('no'); });`,
    );
    const { passed, failures } = await runSuite({ name: 'some', files: ['*.test.mjs'], needs: [] }, { folder });
    assert.equal(passed, 1);
    assert.deepEqual(
      failures.map(({ why }) => why.split('\nState:\n').slice(1)),
      [['  a'], ['  c']],
    );
  });

  it('counts only the selected tests, and accepts a file that has none of them', async () => {
    const folder = mkdtempSync(join(baseFolder, 'suite-'));
    writeFileSync(join(folder, 'a.test.mjs'), `it('cap', () => {}); it('cap-consul', () => {});`);
    writeFileSync(join(folder, 'b.test.mjs'), `it('saga', () => {});`);
    const suite = { name: 'some', files: ['*.test.mjs'], needs: [], processes: 'per-file' };
    assert.deepEqual(await sum(runSuite(suite, { folder, grep: titlePattern(['cap']) })), { passed: 1, failed: 0 });
  });

  it('counts a suite without files as a failure', async () => {
    const suite = { name: 'none', files: ['*.nothing'], needs: [], timeout: 1000, limit: 1000 };
    assert.deepEqual(await sum(runSuite(suite, { folder: baseFolder })), { passed: 0, failed: 1 });
  });
});
