import assert from 'node:assert/strict';
import { failureSummary, readResults, timingSummary, totalsLine } from '../../../scripts/tests/tally.ts';

const b = { title: 'b', why: 'Error: no\n    at b.test.ts:1' };

describe('the test summary', () => {
  it('counts results and detects the end marker', () => {
    const lines = [{ title: 'a' }, b, { title: 'c' }].map((line) => JSON.stringify(line));
    assert.deepEqual(readResults(`${lines.join('\n')}\n`), { tally: { passed: 2, failures: [b] }, ended: false });
    assert.deepEqual(readResults(`${lines[0]}\n{"end":true}\n`), { tally: { passed: 1, failures: [] }, ended: true });
    assert.deepEqual(readResults(''), { tally: { passed: 0, failures: [] }, ended: false });
  });

  it('repeats every failure in full', () => {
    const summary = failureSummary({ passed: 2, failures: [b] });
    assert.match(summary, /✘ b\n {6}Error: no\n {10}at b.test.ts:1/);
    assert.equal(failureSummary({ passed: 2, failures: [] }), '');
  });

  it('lists when each stage ran, in order of start time', () => {
    const lint = { name: 'lint', from: 400, to: 3_700 };
    const summary = timingSummary([{ name: 'labs', from: 59_600, to: 185_000 }, lint]);
    assert.match(summary, /\n {2}0:00 – {2}0:04 {4}3 s {2}lint\n {2}1:00 – {2}3:05 {2}125 s {2}labs\n$/);
  });

  it('ends with one line of totals', () => {
    assert.equal(totalsLine({ passed: 12, failures: [] }), '12 passed, 0 failed');
    assert.equal(totalsLine({ passed: 12, failures: [b] }), '12 passed, 1 failed');
  });
});
