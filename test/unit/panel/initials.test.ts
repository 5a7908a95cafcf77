import assert from 'node:assert/strict';
import { initials } from '../../../webview/model/format.ts';

describe('what stands for a process where there is no room for its name', () => {
  it('is its first two letters', () => {
    assert.deepEqual(['A', 'balancer', 'stock-service'].map(initials), ['A', 'ba', 'st']);
  });

  it('tells those apart that have one name and a number', () => {
    assert.deepEqual(['payments-1', 'payments-5'].map(initials), ['p1', 'p5']);
  });
});
