import assert from 'node:assert/strict';
import {
  type Contract,
  checkContract,
  isLatestServed,
  resultField,
} from '../../../../../src/engine/checkers/core/contract.ts';
import { ServicesScript } from '../support/service-history-builder.ts';

const contract: Contract = {
  served: (one) => (one.invoke.value === 'valid' ? resultField(one, 'state') === 'placed' : undefined),
};

describe('the contract of a workload', () => {
  let script: ServicesScript;
  beforeEach(() => {
    script = new ServicesScript();
  });

  const order = (at: number, state: string, value = 'valid'): number =>
    script.operation([at, at + 10], 'A', 'order', value, { reply: { state } });
  const violation = (): string | undefined => checkContract(script.events, contract)?.name;

  function refuseAfterFault(...times: number[]): void {
    script.fault(1, 'cut', 'A>orders');
    script.fault(2, 'cut', 'A>orders', 'end');
    for (const at of times) order(at, 'refused');
  }

  it('rejects the refusal of a valid request before the first fault', () => {
    order(0, 'refused', 'invalid');
    assert.equal(violation(), undefined);
    const op = order(20, 'refused');
    script.fault(50, 'kill', 'A');
    assert.partialDeepStrictEqual(checkContract(script.events, contract), {
      name: 'needless-refusal',
      operations: [op],
    });
  });

  it('excuses a conflict with another request, but not with a background service', () => {
    script.operation([0], 'relay', 'run', {});
    order(10, 'refused');
    assert.equal(violation(), 'needless-refusal');
    order(15, 'placed');
    assert.equal(violation(), undefined);
  });

  it('excuses a refusal after a command timed out', () => {
    script.command([1, 5], order(0, 'refused'), { process: 'A', service: 'orders' }, ['SELECT 1'], { type: 'info' });
    assert.equal(violation(), undefined);
  });

  it('reports a healed system that refuses every probe', () => {
    refuseAfterFault(10, 200, 3000);
    assert.equal(violation(), undefined);
    order(4000, 'refused');
    assert.deepEqual([violation(), isLatestServed(script.events, contract)], ['never-recovered', false]);
  });

  it('gives drivers time to reconnect', () => {
    refuseAfterFault(10, 30, 50, 70, 90);
    assert.equal(violation(), undefined);
  });

  it('accepts a system that eventually serves a request', () => {
    refuseAfterFault(10, 200, 3000, 4000);
    order(5000, 'placed');
    assert.deepEqual([violation(), isLatestServed(script.events, contract)], [undefined, true]);
  });

  it('counts only the refusals since the last fault', () => {
    refuseAfterFault(10, 200, 3000, 4000);
    script.fault(100, 'sever', 'A>orders');
    assert.equal(violation(), undefined);
  });
});
