/** A report may omit fields from an unavailable service, but its remaining fields must be correct. */
import assert from 'node:assert/strict';
import { checkReports } from '../../../src/labs/split-system/checker.ts';
import type { Line } from '../../../src/labs/split-system/naive.ts';
import { ServicesScript } from '../engine/checkers/support/service-history-builder.ts';

const where = { order: 3, customer: 'Ada', city: 'Oslo' };
const dune: Line = { ...where, title: 'Dune', quantity: 1, price: 900, inStock: 12, arriving: 20 };
const emma: Line = { ...where, title: 'Emma', quantity: 3, price: 700, inStock: 0, arriving: 0 };

/** Returns the verdict sentence for a report whose call to the goods service received no response. */
function verdictOn(lines: readonly Line[]): string {
  const script = new ServicesScript();
  const report = script.operation([10, 60], 'orders', 'report', {}, { reply: lines });
  const call = { process: 'orders', service: 'goods', operation: 'call products' };
  script.command([20, 50], report, call, [], { type: 'info' });
  script.operation([70, 80], 'dba', 'truth', {}, { reply: [dune, emma] });
  return checkReports(script.events).sentence.en;
}

describe('a report with missing titles', () => {
  const untitled = [emma, dune].map((line): Line => ({ ...line, title: null }));

  it('passes regardless of the order of its lines', () => {
    assert.match(verdictOn(untitled), /^Every report matches/);
    assert.match(verdictOn(untitled.toReversed()), /^Every report matches/);
  });

  it('fails when a line has an incorrect value', () => {
    const wrong = untitled.map((line) => (line.quantity === 1 ? { ...line, inStock: 11 } : line));
    assert.match(verdictOn(wrong), /Dune in order 3, the report shows inStock as 11, but .* has 12/);
  });
});

describe('reports in a fault search', () => {
  it('checks the named report, even if a later one overlaps it', () => {
    const script = new ServicesScript();
    const report = script.operation([10, 60], 'orders', 'report', {}, { reply: [dune, dune] });
    script.operation([20, 50], 'orders', 'report', {}, { reply: [dune] });
    script.operation([70, 80], 'dba', 'truth', { report }, { reply: [dune] });
    assert.equal(checkReports(script.events).name, 'wrong-number-of-lines');
  });

  it('allows a database fault to fail a report, but not to empty it', () => {
    const names = ([{ type: 'info' }, { reply: [] }] as const).map((end) => {
      const script = new ServicesScript();
      script.fault(5, 'cut', 'orders>postgres');
      script.operation([10, 60], 'orders', 'report', {}, end);
      script.operation([70, 80], 'dba', 'truth', {}, { reply: [dune] });
      return checkReports(script.events).name;
    });
    assert.deepEqual(names, ['no-report', 'wrong-number-of-lines']);
  });
});
