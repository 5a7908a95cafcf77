/** Checks, on failures from real fault searches, that a report states only causes that the history shows. */
import assert from 'node:assert/strict';
import type { HistoryEvent } from '../../src/common/protocol/history.ts';
import { runModelOf } from '../../src/common/run-model/run-model.ts';
import { explainAbandonedKey } from '../../src/labs/idempotency/summary.ts';
import { diagnosisOf, recordedFailure } from '../support/histories/search-failures.ts';

describe('the cause that a verdict states', () => {
  const cases = [
    ['token-is-a-counter', /B's SET succeeded, but A sent the same token/, /相同的/],
    ['hands-over-what-is-not-its-own', /A's release sent EVAL at 708 ms/, /A 的 release/],
    ['looks-then-hands-over', /A's release sent EVAL at 665 ms/, /A 的 release/],
    ['a-key-for-each-try', /no record of `key-1`/, /没有 `key-1`/],
    ['charges-without-a-key', /no record of `key-1`/, /没有 `key-1`/],
    ['keys-last-five-seconds', /`key-1` had been removed/, /被清除/],
    ['token-is-not-stored', /carried fencing token 1.*token 2 had not been stored/, /没有存下/],
    ['writes-under-the-stores-token', /token 1, but its write carried 2/, /却是 2/],
    ['writes-under-the-queues-token', /token 10, but its write carried 12/, /却是 12/],
    ['gives-back-with-del', /^B's DEL .* deleted A's lock/, /删掉了 A 的锁/],
    ['pending-read-at-start-only', /still pending in the consumer group/, /待确认列表/],
    ['early-refund-dropped', /acknowledged the notification without updating/, /没有更新订单/],
    ['commits-before-it-is-written', /committed before any decision was logged/, /还没有记录任何决定/],
    ['last-decision-wins', /already contained `abort`.*replaced it with `commit`/, /改成了 `commit`/],
    ['sorts-numbers-as-text', /^C entered .*09 \(B\) was still first/, /还没轮到 C/],
    ['reserves-at-each-try', /Try is not idempotent/, /Try 不是幂等的/],
  ] as const;
  for (const [name, english, chinese] of cases) {
    it(`matches the history of ${name}`, () => {
      const { cause } = recordedFailure(name).failing.verdict;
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
    assert.match(explainAbandonedKey(runModelOf(events), 'key-10')?.en ?? '', /^busy claimed/);
    assert.equal(explainAbandonedKey(runModelOf(events), 'key-1'), undefined);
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
