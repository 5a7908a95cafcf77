/** Checks, on failures from real fault searches, that a report states only causes that the history shows. */
import assert from 'node:assert/strict';
import type { HistoryEvent } from '../../src/common/protocol/history.ts';
import { operationsOf } from '../../src/common/run-model/operations.ts';
import type { CheckResult } from '../../src/engine/checkers/core/check-result.ts';
import { explainAbandonedKey } from '../../src/labs/idempotency/violation-causes.ts';
import { labs } from '../../src/labs/index.ts';
import { diagnosisOf, recordedFailure } from '../support/histories/search-failures.ts';

function recheck(lab: string, name: string): CheckResult {
  const { events, verdict } = recordedFailure(name).failing;
  const result = labs.find(({ id }) => id === lab)?.scenes[0]?.check(events);
  assert.ok(result);
  assert.deepEqual([result.outcome, result.name], [verdict.outcome, verdict.name]);
  return result;
}

describe('the cause that a checker states', () => {
  const cases = [
    ['redis-lock', 'token-is-a-counter', /B's SET succeeded, but A sent the same token/, /相同的/],
    ['redis-or-zookeeper', 'hands-over-what-is-not-its-own', /A's release sent EVAL at 708 ms/, /A 的 release/],
    ['redis-or-zookeeper', 'looks-then-hands-over', /A's release sent EVAL at 665 ms/, /A 的 release/],
    ['idempotency', 'a-key-for-each-try', /no record of key-1/, /没有 key-1/],
    ['idempotency', 'charges-without-a-key', /no record of key-1/, /没有 key-1/],
    ['idempotency', 'keys-last-five-seconds', /key-1 was removed/, /被清除/],
    ['lease-pause', 'token-is-not-stored', /carried fencing token 1.*token 2 had not been stored/, /没有存下/],
    ['redis-failover', 'writes-under-the-stores-token', /token 1, but its write carried 2/, /却是 2/],
    ['zk-session-pause', 'writes-under-the-queues-token', /token 10, but its write carried 12/, /却是 12/],
    ['zk-sequential-lock', 'sorts-numbers-as-text', /^C entered .*09 \(B\) was still first/, /还没轮到 C/],
    ['tcc', 'reserves-at-each-try', /order-1 again/, /再次/],
  ] as const;
  for (const [lab, name, english, chinese] of cases) {
    it(`matches the history of ${name}`, () => {
      const { cause } = recheck(lab, name);
      assert.match(cause?.en ?? '', english);
      assert.match(cause?.['zh-cn'] ?? '', chinese);
    });
  }

  it('blames a crash only for the key that the instance had claimed', () => {
    const events = [
      { type: 'fault', fault: 'kill', phase: 'begin', target: 'idle' },
      { type: 'invoke', op: 0, process: 'busy', operation: 'pay', value: { key: 'key-10' } },
      { type: 'invoke', op: 1, process: 'busy', operation: 'pay', value: { key: 'key-1' } },
      { type: 'state', key: 'idempotency_key/key-10', value: '{}', cause: 'insert' },
      { type: 'fault', fault: 'kill', phase: 'begin', target: 'busy' },
    ].map((event, time) => ({ ...event, time }) as HistoryEvent);
    assert.match(explainAbandonedKey(events, operationsOf(events), 'key-10')?.en ?? '', /^busy was killed/);
    assert.equal(explainAbandonedKey(events, operationsOf(events), 'key-1'), undefined);
  });
});

describe('the origin that a diagnosis points to', () => {
  const cases = [
    ['last-decision-wins', /REPLACE/, /first decision/],
    ['one-order-at-a-time', /INTO decisions/, /local variable/],
    ['release-clears-the-fence', /SET fence = 0/, /Never lower/],
    ['works-on-while-suspended', /const off = zookeeper.onState/, /suspended/],
  ] as const;
  for (const [name, code, advice] of cases) {
    it(`is the mistake in ${name}`, () => {
      const failure = recordedFailure(name);
      const found = diagnosisOf(failure);
      assert.match(failure.source.split('\n')[(found.line?.line ?? 0) - 1] ?? '', code);
      assert.match(found.advice?.en ?? '', advice);
    });
  }

  it('is not the insertion of a decision whose predecessor had been deleted', () => {
    assert.match(diagnosisOf(recordedFailure('forgets-the-decision-early')).reaction.en, /^In .*`DELETE decisions`/);
  });
});
