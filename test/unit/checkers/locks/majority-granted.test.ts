import assert from 'node:assert/strict';
import type { CheckResult } from '../../../../src/checkers/core/check-result.ts';
import { checkDelayedRestart } from '../../../../src/checkers/locks/quorum/delayed-restart.ts';
import { checkFailFast } from '../../../../src/checkers/locks/quorum/fail-fast.ts';
import { checkQuorum, checkQuorumUnderFaults } from '../../../../src/checkers/locks/quorum/majority-granted.ts';
import { maxLag } from '../../../../src/engine/scheduling/concurrency-limit.ts';
import { HistoryBuilder, lockKey } from '../../../support/history-builder.ts';
import { verdictName } from '../support/golden-messages.ts';

const masters = ['redis-1', 'redis-2', 'redis-3', 'redis-4', 'redis-5'];

/** Votes of some masters for a process, at the same time; without a lease: none for anybody. */
function votes(tape: HistoryBuilder, process: string, numbers: readonly number[], at: number, left?: number): void {
  for (const n of numbers) {
    if (left === undefined) tape.state(null, null, undefined, 'del', at, `redis-${n}`);
    else tape.state(`token-${process}`, process, left, 'set', at, `redis-${n}`);
  }
}

function check(tape: HistoryBuilder): CheckResult {
  return checkQuorum(tape.history().events, lockKey, masters);
}

describe('a lock of five masters, judged by their word', () => {
  it('holds with three votes, one holder after the other', () => {
    const tape = new HistoryBuilder('minority-down', 'mine', ['A', 'B']);
    tape.operation('A', 'acquire', [100, 110], { args: 1500 });
    votes(tape, 'A', [1, 2, 3], 105, 1500);
    tape.operation('A', 'release', [500, 510], { reply: true });
    votes(tape, 'A', [1, 2, 3], 505);
    tape.operation('B', 'acquire', [120, 530], { args: 1500 });
    votes(tape, 'B', [1, 2, 3], 525, 1500);
    tape.operation('B', 'release', [900, 910], { reply: true });
    votes(tape, 'B', [1, 2, 3], 905);
    assert.equal(check(tape).outcome, 'holds');
  });

  it('is nobody’s with two votes', () => {
    const tape = new HistoryBuilder('minority-down', 'mine', ['A']);
    const op = tape.operation('A', 'acquire', [100, 110], { args: 1500 });
    votes(tape, 'A', [1, 2], 105, 1500);
    const result = check(tape);
    assert.equal(result.outcome, 'violated');
    assert.equal(verdictName(result), 'without-majority');
    assert.deepEqual(result.operations, [op]);
  });

  it('is nobody’s with two votes that are heard a moment after it was told, and they are counted', () => {
    const tape = new HistoryBuilder('minority-down', 'mine', ['A']);
    tape.operation('A', 'acquire', [100, 110], { args: 1500 });
    tape.work('A', 110.5, 300);
    votes(tape, 'A', [1], 108, 1500);
    votes(tape, 'A', [2], 112, 1500);
    const result = check(tape);
    assert.equal(verdictName(result), 'without-majority');
    assert.match(result.sentence.en, /when 2 of 5 masters/);
  });

  it('is nobody’s where the votes were not there at the same time', () => {
    const tape = new HistoryBuilder('slow-masters', 'mine', ['A']);
    tape.operation('A', 'acquire', [100, 1300], { args: 180 });
    for (const [n, at] of [105, 110, 310, 710, 1110].entries()) {
      votes(tape, 'A', [n + 1], at, 180);
      tape.state(null, null, undefined, 'expired', at + 181, `redis-${n + 1}`);
    }
    const result = check(tape);
    assert.equal(result.outcome, 'violated');
    assert.equal(verdictName(result), 'without-majority');
  });

  it('is lost to who is told of it when the majority’s lease is over', () => {
    const tape = new HistoryBuilder('slow-masters', 'mine', ['A']);
    votes(tape, 'A', [1, 2, 3, 4, 5], 105, 180);
    tape.operation('A', 'acquire', [100, 400], { args: 180 });
    assert.equal(check(tape).outcome, 'violated');
  });

  /** A majority was there at the beginning; the client is told of it when it is over, at 703 ms. */
  function late(more: (tape: HistoryBuilder) => void = () => {}, heard = 1000): CheckResult {
    const tape = new HistoryBuilder('search', 'mine', ['A']);
    votes(tape, 'A', [1, 2, 3], 105, 600);
    tape.operation('A', 'acquire', [100, heard], { args: 600 });
    for (const n of [1, 2, 3]) tape.state(null, null, undefined, 'expired', 706, `redis-${n}`);
    more(tape);
    return checkQuorumUnderFaults(tape.history().events, lockKey, masters, { quiet: 3000 });
  }

  it('has no vote of a master that was dead all the time; one that died meanwhile may have voted unseen', () => {
    const withDeath = (from: number, to: number): CheckResult => {
      const tape = new HistoryBuilder('search', 'mine', ['A']);
      tape.fault('kill', 'redis-3', from, to);
      tape.operation('A', 'acquire', [100, 110], { args: 600 });
      votes(tape, 'A', [1, 2], 105, 600);
      return checkQuorumUnderFaults(tape.history().events, lockKey, masters, { quiet: 3000 });
    };
    assert.equal(withDeath(50, 900).name, 'without-majority');
    assert.notEqual(withDeath(106, 900).outcome, 'violated');
    assert.notEqual(withDeath(50, 90).outcome, 'violated');
  });

  it('is lost to who waited for a master for longer than the lease, whatever the faults', () => {
    const result = late((tape) => tape.fault('cut', 'A>redis-4', 110, 995));
    assert.equal(result.outcome, 'violated');
    assert.equal(verdictName(result), 'without-majority');
  });

  it('is not called lost to who was frozen when it was about to be told', () => {
    assert.notEqual(late((tape) => tape.fault('freeze', 'A', 120, 995)).outcome, 'violated');
  });

  it('is not called lost to who may have decided in time, and was heard of as late as a judged run allows', () => {
    assert.notEqual(late(undefined, 703 + maxLag - 1).outcome, 'violated');
    assert.equal(late(undefined, 703 + maxLag + 1).outcome, 'violated');
  });

  it('is held by two where a master has forgotten its vote, and says so', () => {
    const tape = new HistoryBuilder('restarted-empty', 'mine', ['A', 'B']);
    tape.operation('A', 'acquire', [100, 110], { args: 5000 });
    votes(tape, 'A', [1, 2, 3], 105, 5000);
    tape.fault('restart-empty', 'redis-3', 400, 500);
    tape.state(null, null, undefined, 'seen', 490, 'redis-3');
    tape.operation('B', 'acquire', [510, 530], { args: 5000 });
    votes(tape, 'B', [3, 4, 5], 525, 5000);
    tape.operation('A', 'release', [900, 910], { reply: true });
    votes(tape, 'A', [1, 2], 905);
    tape.operation('B', 'release', [920, 930], { reply: true });
    votes(tape, 'B', [3, 4, 5], 925);
    const result = check(tape);
    assert.equal(result.outcome, 'violated');
    assert.equal(verdictName(result), 'held-by-two');
  });

  it('is held by one where the master that forgot stayed away for the lease', () => {
    const tape = new HistoryBuilder('delayed-restart', 'mine', ['A', 'B']);
    tape.operation('A', 'acquire', [100, 110], { args: 300 });
    votes(tape, 'A', [1, 2, 3], 105, 300);
    tape.fault('kill', 'redis-3', 150, 500);
    for (const n of [1, 2]) tape.state(null, null, undefined, 'expired', 406, `redis-${n}`);
    tape.fault('restart-empty', 'redis-3', 450, 500);
    tape.state(null, null, undefined, 'seen', 490, 'redis-3');
    tape.operation('B', 'acquire', [120, 530], { args: 300 });
    votes(tape, 'B', [1, 2, 3, 4, 5], 525, 300);
    tape.operation('B', 'release', [600, 610], { reply: true });
    votes(tape, 'B', [1, 2, 3, 4, 5], 605);
    const result = checkQuorum(tape.history().events, lockKey, masters, checkDelayedRestart);
    assert.equal(result.outcome, 'holds');
    assert.equal(verdictName(result), 'delayed-restart');
  });

  /** A has three votes and gives them back; two more came without A hearing of them. */
  function withVotesLeft(more: (tape: HistoryBuilder) => void = () => {}): HistoryBuilder {
    const tape = new HistoryBuilder('votes-left', 'mine', ['A']);
    tape.operation('A', 'acquire', [100, 110], { args: 1500 });
    votes(tape, 'A', [1, 2, 3, 4, 5], 105, 1500);
    tape.operation('A', 'release', [500, 510], { reply: true });
    votes(tape, 'A', [1, 2, 3], 505);
    for (const n of [4, 5]) tape.state(null, null, undefined, 'expired', 1605, `redis-${n}`);
    more(tape);
    return tape;
  }

  it('is not given back while a minority keeps it', () => {
    const result = check(withVotesLeft());
    assert.equal(result.outcome, 'violated');
    assert.equal(verdictName(result), 'votes-left-by-release');
  });

  it('is given back where those that keep it could not be told', () => {
    const struck = withVotesLeft((tape) => {
      tape.fault('cut', 'A>redis-4', 400, 900);
      tape.fault('freeze', 'redis-5', 400, 900);
    });
    assert.equal(check(struck).outcome, 'holds');
  });

  /** A is refused within so long; two masters have voted for it. */
  function refused(took: number, gone: number): CheckResult {
    const tape = new HistoryBuilder('no-majority', 'mine', ['A']);
    tape.operation('A', 'acquire', [100, 100 + took], { args: 1500, type: 'fail', error: 'no' });
    votes(tape, 'A', [4, 5], 105, 1500);
    votes(tape, 'A', [4, 5], gone);
    tape.work('A', 1800, 1900);
    return checkQuorum(tape.history().events, lockKey, masters, (seen, key) => checkFailFast(seen, key, 1000));
  }

  it('is refused in time, with nothing left behind', () => {
    const result = refused(20, 118);
    assert.equal(result.outcome, 'holds');
    assert.equal(verdictName(result), 'refused-in-time');
  });

  it('is refused too late', () => assert.equal(verdictName(refused(1200, 1250)), 'refused-late'));

  it('is refused with votes left behind', () => {
    assert.equal(verdictName(refused(20, 900)), 'votes-left-by-refusal');
  });

  it('is not refused to whom it was given', () => {
    const tape = new HistoryBuilder('no-majority', 'mine', ['A']);
    tape.operation('A', 'acquire', [100, 110], { args: 1500 });
    votes(tape, 'A', [1, 2, 3], 105, 1500);
    const { outcome } = checkQuorum(tape.history().events, lockKey, masters, (seen, key) =>
      checkFailFast(seen, key, 1000),
    );
    assert.equal(outcome, 'unknown');
  });
});
