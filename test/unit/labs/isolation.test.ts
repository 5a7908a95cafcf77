import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { hasSerialOrder } from '../../../src/labs/isolation/serial-order.ts';
import { keepGolden, sameAsGolden } from '../../support/golden.ts';
import { guidePath, resultsTable, tableInGuide } from '../../support/histories/isolation-results.ts';
import { recorded } from '../../support/histories/read-recording.ts';

describe("the isolation lab's table of results", () => {
  for (const language of ['en', 'zh-cn'] as const) {
    it(`matches the recordings (${language})`, async () => {
      const table = await resultsTable(language, (client, scene) => recorded(`isolation/${client}/${scene}`));
      assert.doesNotMatch(table, /MariaDB/, 'Record this lab with MySQL on the PATH.');
      const file = guidePath(language);
      const guide = readFileSync(file, 'utf8');
      keepGolden(file, guide.replace(tableInGuide, table));
      sameAsGolden(file, table, tableInGuide.exec(guide)?.[0]);
    });
  }
});

describe('a serial order', () => {
  let op = 0;
  const withdrawal = (from, to, status, amount = 30) => ({
    op: op++,
    name: 'withdraw',
    account: 1,
    amount,
    from,
    to,
    response: status && { status },
  });
  const report = (from, to, first) => ({
    op: op++,
    name: 'report',
    from,
    to,
    response: { balances: [first, 100], total: first + 100 },
  });
  const explains = (balance, ...requests) => hasSerialOrder(requests, { 1: balance, 2: 100 });

  it('reorders only requests that overlap', () => {
    assert.equal(explains(70, withdrawal(0, 3, 'paid'), report(2, 4, 100)), true);
    assert.equal(explains(70, withdrawal(0, 1, 'paid'), report(2, 4, 100)), false);
  });

  it('applies a failed request at most once', () => {
    assert.deepEqual(
      [100, 70, 40].map((balance) => explains(balance, withdrawal(0, 1))),
      [true, true, false],
    );
  });

  it('is decided for many equal requests that are in doubt', () => {
    const inDoubt = Array.from({ length: 30 }, (_, i) => withdrawal(i, Infinity, undefined, 2));
    assert.deepEqual([explains(50, ...inDoubt), explains(51, ...inDoubt)], [true, false]);
  });

  it('is left undecided for a history that is far longer than any run', () => {
    assert.equal(explains(100, ...Array.from({ length: 5000 }, (_, i) => report(i, i, 100))), undefined);
  });

  it('applies a failed request late only if it is in doubt', () => {
    assert.deepEqual(
      [Infinity, 1].map((to) => explains(70, withdrawal(0, to), report(2, 3, 100))),
      [true, false],
    );
  });

  it('allows a refusal only if the total is too low', () => {
    assert.deepEqual(
      [201, 200].map((amount) => explains(100, withdrawal(0, 1, 'refused', amount))),
      [true, false],
    );
  });
});
