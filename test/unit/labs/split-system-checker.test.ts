/** What a report does not know is not held against what it says. */
import assert from 'node:assert/strict';
import { checkReports } from '../../../src/labs/split-system/checker.ts';
import type { Line } from '../../../src/labs/split-system/naive.ts';
import { ServicesScript } from '../checkers/support/service-history-builder.ts';

const where = { order: 3, customer: 'Ada', city: 'Oslo' };
const dune: Line = { ...where, title: 'Dune', quantity: 1, price: 900, inStock: 12, arriving: 20 };
const emma: Line = { ...where, title: 'Emma', quantity: 3, price: 700, inStock: 0, arriving: 0 };

/** Of a report to which goods gave no answer. */
function verdictOn(lines: readonly Line[]): string {
  const script = new ServicesScript();
  const report = script.operation([10, 60], 'orders', 'report', {}, { reply: lines });
  const call = { process: 'orders', service: 'goods', operation: 'call products' };
  script.command([20, 50], report, call, [], { type: 'info' });
  script.operation([70, 80], 'dba', 'truth', {}, { reply: [dune, emma] });
  return checkReports(script.events).sentence.en;
}

describe('a report of which the titles are not known', () => {
  const untitled = [emma, dune].map((line): Line => ({ ...line, title: null }));

  it('is right in whatever order its lines come', () => {
    assert.match(verdictOn(untitled), /^The report is right/);
    assert.match(verdictOn(untitled.toReversed()), /^The report is right/);
  });

  it('is wrong where a line says something else', () => {
    const wrong = untitled.map((line) => (line.quantity === 1 ? { ...line, inStock: 11 } : line));
    assert.match(verdictOn(wrong), /Dune in order 3: inStock 11\. .* say 12/);
  });
});
