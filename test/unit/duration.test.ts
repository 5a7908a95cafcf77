import assert from 'node:assert/strict';
import { formatDuration } from '../../src/common/text/duration.ts';

describe('formatDuration', () => {
  const cases: [number, string][] = [
    [0, '0 s'],
    [850, '850 ns'],
    [999.6, '1.0 µs'],
    [1_400, '1.4 µs'],
    [85_000, '85 µs'],
    [999_700, '1.0 ms'],
    [9_960_000, '10 ms'],
    [640_000_000, '640 ms'],
    [999_499_999, '999 ms'],
    [999_700_000, '1.00 s'],
    [2_300_000_000, '2.30 s'],
    [9_996_000_000, '10.0 s'],
    [59_940_000_000, '59.9 s'],
    [59_960_000_000, '1 min 00 s'],
    [185_000_000_000, '3 min 05 s'],
    [-1_370_000_000, '-1.37 s'],
  ];
  for (const [ns, expected] of cases)
    it(`formats ${ns} ns as ${expected}`, () => assert.equal(formatDuration(ns), expected));
});
