import assert from 'node:assert/strict';
import { failureSummary, readResults, timingSummary, totalsLine } from '../../../scripts/tests/tally.ts';

const b = { title: 'b', why: 'Error: no\n    at b.test.ts:1' };

describe('adding up results', () => {
  it('counts lines and knows the end', () => {
    const lines = [{ title: 'a' }, b, { title: 'c' }].map((line) => JSON.stringify(line));
    assert.deepEqual(readResults(`${lines.join('\n')}\n`), { tally: { passed: 2, failures: [b] }, ended: false });
    assert.deepEqual(readResults(`${lines[0]}\n{"end":true}\n`), { tally: { passed: 1, failures: [] }, ended: true });
    assert.deepEqual(readResults(''), { tally: { passed: 0, failures: [] }, ended: false });
  });

  it('tells every failure again, whole', () => {
    const told = failureSummary({ passed: 2, failures: [b] });
    assert.match(told, /✘ b\n {6}Error: no\n {10}at b.test.ts:1/);
    assert.equal(failureSummary({ passed: 2, failures: [] }), '');
  });

  it('tells when each stage was at work, the first first', () => {
    const lint = { name: 'lint', from: 400, to: 3_700 };
    const told = timingSummary([{ name: 'labs', from: 59_600, to: 185_000 }, lint]);
    assert.match(told, /\n {2}0:00 – {2}0:04 {4}3 s {2}lint\n {2}1:00 – {2}3:05 {2}125 s {2}labs\n$/);
  });

  it('ends in one plain line', () => {
    assert.equal(totalsLine({ passed: 12, failures: [] }), '12 passed, 0 failed');
    assert.equal(totalsLine({ passed: 12, failures: [b] }), '12 passed, 1 failed');
  });
});
