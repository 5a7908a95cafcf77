import assert from 'node:assert/strict';
import type { CheckResult } from '../../../../../src/engine/checkers/core/check-result.ts';
import { checkDelayedRestart } from '../../../../../src/engine/checkers/locks/quorum/delayed-restart.ts';
import { checkFailFast } from '../../../../../src/engine/checkers/locks/quorum/fail-fast.ts';
import {
  checkQuorum,
  checkQuorumUnderFaults,
} from '../../../../../src/engine/checkers/locks/quorum/majority-granted.ts';
import { maxLag } from '../../../../../src/engine/scheduling/concurrency-limit.ts';
import { HistoryBuilder, lockKey } from '../../../../support/histories/history-builder.ts';
import { verdictName } from '../support/golden-messages.ts';

const masters = ['redis-1', 'redis-2', 'redis-3', 'redis-4', 'redis-5'];

/**
 * Records that the given masters all grant the lock to a process at the same time. If `left` is omitted, records that
 * the masters delete the key instead.
 */
function votes(builder: HistoryBuilder, process: string, numbers: readonly number[], at: number, left?: number): void {
  for (const n of numbers) {
    if (left === undefined) builder.state(null, null, undefined, 'del', at, `redis-${n}`);
    else builder.state(`token-${process}`, process, left, 'set', at, `redis-${n}`);
  }
}

function check(builder: HistoryBuilder): CheckResult {
  return checkQuorum(builder.history().events, lockKey, masters);
}

describe('the quorum checker with five masters', () => {
  it('passes when clients take turns holding the lock on three masters', () => {
    const builder = new HistoryBuilder('minority-down', 'mine', ['A', 'B']);
    builder.operation('A', 'acquire', [100, 110], { args: 1500 });
    votes(builder, 'A', [1, 2, 3], 105, 1500);
    builder.operation('A', 'release', [500, 510], { reply: true });
    votes(builder, 'A', [1, 2, 3], 505);
    builder.operation('B', 'acquire', [120, 530], { args: 1500 });
    votes(builder, 'B', [1, 2, 3], 525, 1500);
    builder.operation('B', 'release', [900, 910], { reply: true });
    votes(builder, 'B', [1, 2, 3], 905);
    assert.equal(check(builder).outcome, 'holds');
  });

  it('fails when only two masters granted the lock', () => {
    const builder = new HistoryBuilder('minority-down', 'mine', ['A']);
    const op = builder.operation('A', 'acquire', [100, 110], { args: 1500 });
    votes(builder, 'A', [1, 2], 105, 1500);
    const result = check(builder);
    assert.equal(result.outcome, 'violated');
    assert.equal(verdictName(result), 'without-majority');
    assert.deepEqual(result.operations, [op]);
  });

  it('counts a grant that is observed just after the acquire returns', () => {
    const builder = new HistoryBuilder('minority-down', 'mine', ['A']);
    builder.operation('A', 'acquire', [100, 110], { args: 1500 });
    builder.work('A', 110.5, 300);
    votes(builder, 'A', [1], 108, 1500);
    votes(builder, 'A', [2], 112, 1500);
    const result = check(builder);
    assert.equal(verdictName(result), 'without-majority');
    assert.match(result.sentence.en, /held the lock on only 2 of the 5 masters/);
  });

  it('fails when the grants never formed a majority at the same time', () => {
    const builder = new HistoryBuilder('slow-masters', 'mine', ['A']);
    builder.operation('A', 'acquire', [100, 1300], { args: 180 });
    for (const [n, at] of [105, 110, 310, 710, 1110].entries()) {
      votes(builder, 'A', [n + 1], at, 180);
      builder.state(null, null, undefined, 'expired', at + 181, `redis-${n + 1}`);
    }
    const result = check(builder);
    assert.equal(result.outcome, 'violated');
    assert.equal(verdictName(result), 'without-majority');
  });

  it("fails when the acquire returns after the majority's lease has expired", () => {
    const builder = new HistoryBuilder('slow-masters', 'mine', ['A']);
    votes(builder, 'A', [1, 2, 3, 4, 5], 105, 180);
    builder.operation('A', 'acquire', [100, 400], { args: 180 });
    assert.equal(check(builder).outcome, 'violated');
  });

  /**
   * Checks a run in which `acquire` returns too late. A majority grants the lock, but the lease expires before the call
   * returns.
   */
  function late(more: (builder: HistoryBuilder) => void = () => {}, returnsAt = 1000): CheckResult {
    const builder = new HistoryBuilder('search', 'mine', ['A']);
    votes(builder, 'A', [1, 2, 3], 105, 600);
    builder.operation('A', 'acquire', [100, returnsAt], { args: 600 });
    for (const n of [1, 2, 3]) builder.state(null, null, undefined, 'expired', 706, `redis-${n}`);
    more(builder);
    return checkQuorumUnderFaults(builder.history().events, lockKey, masters, { quiet: 3000 });
  }

  it('rules out a grant from a master that was down throughout, but allows for an unobserved grant around a crash', () => {
    const withCrash = (from: number, to: number): CheckResult => {
      const builder = new HistoryBuilder('search', 'mine', ['A']);
      builder.fault('kill', 'redis-3', from, to);
      builder.operation('A', 'acquire', [100, 110], { args: 600 });
      votes(builder, 'A', [1, 2], 105, 600);
      return checkQuorumUnderFaults(builder.history().events, lockKey, masters, { quiet: 3000 });
    };
    assert.equal(withCrash(50, 900).name, 'without-majority');
    assert.notEqual(withCrash(106, 900).outcome, 'violated');
    assert.notEqual(withCrash(50, 90).outcome, 'violated');
  });

  it('fails when the client waited for a master for longer than the lease, even during a fault', () => {
    const result = late((builder) => builder.fault('cut', 'A>redis-4', 110, 995));
    assert.equal(result.outcome, 'violated');
    assert.equal(verdictName(result), 'without-majority');
  });

  it('does not fail a client that froze just before its acquire returned', () => {
    assert.notEqual(late((builder) => builder.fault('freeze', 'A', 120, 995)).outcome, 'violated');
  });

  it('does not fail an acquire that returns within the maximum lag after the lease expires', () => {
    assert.notEqual(late(undefined, 703 + maxLag - 1).outcome, 'violated');
    assert.equal(late(undefined, 703 + maxLag + 1).outcome, 'violated');
  });

  it('reports two holders and names the master that restarted empty', () => {
    const builder = new HistoryBuilder('restarted-empty', 'mine', ['A', 'B']);
    builder.operation('A', 'acquire', [100, 110], { args: 5000 });
    votes(builder, 'A', [1, 2, 3], 105, 5000);
    builder.fault('restart-empty', 'redis-3', 400, 500);
    builder.state(null, null, undefined, 'seen', 490, 'redis-3');
    builder.operation('B', 'acquire', [510, 530], { args: 5000 });
    votes(builder, 'B', [3, 4, 5], 525, 5000);
    builder.operation('A', 'release', [900, 910], { reply: true });
    votes(builder, 'A', [1, 2], 905);
    builder.operation('B', 'release', [920, 930], { reply: true });
    votes(builder, 'B', [3, 4, 5], 925);
    const result = check(builder);
    assert.equal(result.outcome, 'violated');
    assert.equal(verdictName(result), 'held-by-two');
  });

  it('does not credit the downtime when the master returned before the lease expired', () => {
    const builder = new HistoryBuilder('delayed-restart', 'mine', ['A', 'B']);
    builder.operation('A', 'acquire', [100, 110], { args: 300 });
    votes(builder, 'A', [1, 2, 3], 105, 300);
    builder.fault('kill', 'redis-3', 150, 170);
    builder.fault('restart-empty', 'redis-3', 160, 170);
    builder.operation('A', 'release', [200, 210], { reply: true });
    const { outcome, cause } = checkDelayedRestart(builder.history().events, lockKey);
    assert.equal(outcome, 'holds');
    assert.doesNotMatch(cause?.en ?? '', /long enough/);
  });

  it('passes when the master that lost its data stayed down for the lease duration', () => {
    const builder = new HistoryBuilder('delayed-restart', 'mine', ['A', 'B']);
    builder.operation('A', 'acquire', [100, 110], { args: 300 });
    votes(builder, 'A', [1, 2, 3], 105, 300);
    builder.fault('kill', 'redis-3', 150, 500);
    for (const n of [1, 2]) builder.state(null, null, undefined, 'expired', 406, `redis-${n}`);
    builder.fault('restart-empty', 'redis-3', 450, 500);
    builder.state(null, null, undefined, 'seen', 490, 'redis-3');
    builder.operation('B', 'acquire', [120, 530], { args: 300 });
    votes(builder, 'B', [1, 2, 3, 4, 5], 525, 300);
    builder.operation('B', 'release', [600, 610], { reply: true });
    votes(builder, 'B', [1, 2, 3, 4, 5], 605);
    const result = checkQuorum(builder.history().events, lockKey, masters, checkDelayedRestart);
    assert.equal(result.outcome, 'holds');
    assert.equal(verdictName(result), 'delayed-restart');
  });

  /**
   * Client A releases the lock on three masters. The other two masters also granted the lock, but the client never
   * received their responses.
   */
  function withVotesLeft(more: (builder: HistoryBuilder) => void = () => {}): HistoryBuilder {
    const builder = new HistoryBuilder('votes-left', 'mine', ['A']);
    builder.operation('A', 'acquire', [100, 110], { args: 1500 });
    votes(builder, 'A', [1, 2, 3, 4, 5], 105, 1500);
    builder.operation('A', 'release', [500, 510], { reply: true });
    votes(builder, 'A', [1, 2, 3], 505);
    for (const n of [4, 5]) builder.state(null, null, undefined, 'expired', 1605, `redis-${n}`);
    more(builder);
    return builder;
  }

  it('fails when a release leaves keys on a minority of masters', () => {
    const result = check(withVotesLeft());
    assert.equal(result.outcome, 'violated');
    assert.equal(verdictName(result), 'votes-left-by-release');
  });

  it('passes when the masters that still have the key were unreachable', () => {
    const withFaults = withVotesLeft((builder) => {
      builder.fault('cut', 'A>redis-4', 400, 900);
      builder.fault('freeze', 'redis-5', 400, 900);
    });
    assert.equal(check(withFaults).outcome, 'holds');
  });

  /**
   * Checks a run in which only two masters grant the lock, so client A gives up.
   * @param took how long the client tries to acquire the lock, in milliseconds
   * @param gone the time at which the two masters delete the key, in milliseconds
   */
  function refused(took: number, gone: number): CheckResult {
    const builder = new HistoryBuilder('no-majority', 'mine', ['A']);
    builder.operation('A', 'acquire', [100, 100 + took], { args: 1500, type: 'fail', error: 'no' });
    votes(builder, 'A', [4, 5], 105, 1500);
    votes(builder, 'A', [4, 5], gone);
    builder.work('A', 1800, 1900);
    return checkQuorum(builder.history().events, lockKey, masters, (seen, key) => checkFailFast(seen, key, 1000));
  }

  it('passes when the client gives up in time and leaves no keys behind', () => {
    const result = refused(20, 118);
    assert.equal(result.outcome, 'holds');
    assert.equal(verdictName(result), 'refused-in-time');
  });

  it('fails when the client gives up too late', () => assert.equal(verdictName(refused(1200, 1250)), 'refused-late'));

  it('fails when the client gives up and leaves keys behind', () => {
    assert.equal(verdictName(refused(20, 900)), 'votes-left-by-refusal');
  });

  it('is inconclusive about failing fast when the acquire succeeds', () => {
    const builder = new HistoryBuilder('no-majority', 'mine', ['A']);
    builder.operation('A', 'acquire', [100, 110], { args: 1500 });
    votes(builder, 'A', [1, 2, 3], 105, 1500);
    const { outcome } = checkQuorum(builder.history().events, lockKey, masters, (seen, key) =>
      checkFailFast(seen, key, 1000),
    );
    assert.equal(outcome, 'unknown');
  });
});
