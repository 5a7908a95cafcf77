import assert from 'node:assert/strict';
import { findImpatientLookup } from '../../../../src/course/workloads/registry/lookup-checker.ts';
import { registerModel } from '../../../../src/course/workloads/registry/model.ts';
import { checkModel } from '../../../../src/engine/checkers/core/model/check-model.ts';
import { ServicesScript } from '../../engine/checkers/support/service-history-builder.ts';

describe('lookups during a move', () => {
  function verdictOf(...replies: readonly object[]): string | undefined {
    const script = new ServicesScript();
    script.operation([1, 2], 'payments', 'register', { address: 'old' });
    script.operation([5, 90], 'payments', 'register', { address: 'new' });
    for (const [i, reply] of replies.entries())
      script.operation([10 + 10 * i, 15 + 10 * i], 'client-1', 'lookup', {}, { reply });
    return checkModel(registerModel, script.events)?.name;
  }

  it("may return either address or 'unknown', but not the old address after the new one", () => {
    assert.equal(verdictOf({ address: 'old' }, { unknown: 'busy' }, { address: 'new' }), undefined);
    assert.equal(verdictOf({ address: 'new' }, { address: 'old' }), 'invalid-result');
  });
});

describe('a lookup that gives up on a pending response', () => {
  function verdictOf(ms: number, fault: 'hold' | 'cut'): string | undefined {
    const script = new ServicesScript();
    script.fault(1, fault, 'client-1>consul-1');
    const op = script.operation([2, 2 + ms], 'client-1', 'lookup', {}, { reply: { unknown: 'timeout' } });
    script.command([3, 600], op, { process: 'client-1', service: 'consul-1', operation: 'consul.get' }, []);
    return findImpatientLookup(script.events, 500e6)?.name;
  }

  it('is wrong only if the response was merely slow and the lookup did not wait long enough', () => {
    const verdicts = [verdictOf(300, 'hold'), verdictOf(499, 'hold'), verdictOf(300, 'cut')];
    assert.deepEqual(verdicts, ['needless-refusal', undefined, undefined]);
  });
});
