import assert from 'node:assert/strict';
import { initials } from '../../../webview/model/format.ts';

describe('initials', () => {
  it('abbreviates a process name to its first two letters', () => {
    assert.deepEqual(['A', 'balancer', 'stock-service'].map(initials), ['A', 'ba', 'st']);
  });

  it('distinguishes numbered instances of the same service', () => {
    assert.deepEqual(['payments-1', 'payments-5'].map(initials), ['p1', 'p5']);
  });
});
