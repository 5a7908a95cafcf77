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
  /** ms for the whole suite. */
  readonly limit?: number;
}

const cases: readonly Case[] = [
  {
    what: 'what passed and what failed',
    tests: `it('a', () => {}); it('b', () => {}); it('c', () => { throw new Error('no'); });`,
    expected: { passed: 2, failed: 1 },
  },
  {
    what: 'a skipped test as failed',
    tests: `it('a', () => {}); it.skip('b', () => {}); it('c', function () { this.skip(); });`,
    expected: { passed: 1, failed: 2 },
  },
  {
    what: 'a hook that fails',
    tests: `before(() => { throw new Error('no'); }); it('a', () => {});`,
    expected: { passed: 0, failed: 1 },
  },
  { what: 'a file without a test as failed', tests: '', expected: { passed: 0, failed: 1 } },
  { what: 'a file that does not load as failed', tests: `throw new Error('no');`, expected: { passed: 0, failed: 1 } },
  {
    what: 'an early exit as one failure more',
    tests: `it('a', () => {}); it('b', () => process.exit(0));`,
    expected: { passed: 1, failed: 1 },
  },
  {
    what: 'a suite that hangs as one failure more, and ends it',
    tests: `it('a', () => { for (;;); });`,
    limit: 2000,
    expected: { passed: 0, failed: 1 },
  },
  {
    what: 'what stays running after the tests as one failure more, and ends it',
    tests: `it('a', () => { setInterval(() => {}, 1000); });`,
    expected: { passed: 1, failed: 1 },
  },
];

async function sum(tally: Promise<Tally>): Promise<Sum> {
  const { passed, failures } = await tally;
  return { passed, failed: failures.length };
}

describe('running a suite counts', () => {
  const tallies = new Map<Case, Promise<Sum>>();
  let place: string;

  // Each takes a Mocha of its own, and a start of Mocha half a second: so all at once.
  before(() => {
    place = mkdtempSync(join(tmpdir(), 'distributed-lab-'));
    for (const one of cases) {
      const folder = mkdtempSync(join(place, 'suite-'));
      writeFileSync(join(folder, 'some.test.mjs'), one.tests);
      const suite = { name: 'some', files: ['*.test.mjs'], needs: [], timeout: 30_000, limit: one.limit ?? 30_000 };
      tallies.set(one, sum(runSuite(suite, { folder, grace: 200 })));
    }
  });
  after(() => rmSync(place, { recursive: true }));

  for (const one of cases) {
    it(one.what, async () => assert.deepEqual(await tallies.get(one), one.expected));
  }

  it('the files that run side by side together, whatever becomes of one of them', async () => {
    const folder = mkdtempSync(join(place, 'suite-'));
    writeFileSync(join(folder, 'a.test.mjs'), `it('a', () => {}); it('b', () => { throw new Error('no'); });`);
    writeFileSync(join(folder, 'b.test.mjs'), `it('a', () => {}); it('b', () => process.exit(0));`);
    writeFileSync(join(folder, 'c.test.mjs'), `it('a', () => {});`);
    const suite = { name: 'some', files: ['*.test.mjs'], needs: [], timeout: 9_000, limit: 9_000, apart: true };
    assert.deepEqual(await sum(runSuite(suite, { folder })), { passed: 3, failed: 2 });
  });

  it('only the selected tests, and accepts a file that has none of them', async () => {
    const folder = mkdtempSync(join(place, 'suite-'));
    writeFileSync(join(folder, 'a.test.mjs'), `it('cap', () => {}); it('cap-consul', () => {});`);
    writeFileSync(join(folder, 'b.test.mjs'), `it('saga', () => {});`);
    const suite = { name: 'some', files: ['*.test.mjs'], needs: [], apart: true };
    assert.deepEqual(await sum(runSuite(suite, { folder, grep: titlePattern(['cap']) })), { passed: 1, failed: 0 });
  });

  it('no file at all as failed', async () => {
    const suite = { name: 'none', files: ['*.nothing'], needs: [], timeout: 1000, limit: 1000 };
    assert.deepEqual(await sum(runSuite(suite, { folder: place })), { passed: 0, failed: 1 });
  });
});
