import assert from 'node:assert/strict';
import { checkExclusion } from '../../../../src/checkers/locks/exclusion/mutual-exclusion.ts';
import { checkLock } from '../../../../src/checkers/locks/granted-and-released.ts';
import { acquisitionsOf } from '../../../../src/checkers/locks/model/server-grants.ts';
import { checkSelfWait } from '../../../../src/checkers/locks/waiting/waiting-for-own-lock.ts';
import { HistoryBuilder, lockKey } from '../../../support/history-builder.ts';
import { verdictName } from '../support/golden-messages.ts';

const check = (tape: HistoryBuilder) => checkLock(tape.history().events, lockKey, checkExclusion);

describe('a lock, judged by the server’s word', () => {
  it('holds when each was granted and given back', () => {
    const tape = new HistoryBuilder('one-at-a-time', 'mine', ['A', 'B']);
    tape.acquire('A', 100, 120, 'a', 1500);
    tape.release('A', 500, 'redis.eval', 1, 'a');
    tape.acquire('B', 110, 560, 'b', 1500);
    tape.release('B', 900, 'redis.eval', 1, 'b');
    assert.equal(check(tape).outcome, 'holds');
  });

  it('is not held by one to whom no server gave it', () => {
    const tape = new HistoryBuilder('one-at-a-time', 'mine', ['A']);
    const op = tape.operation('A', 'acquire', [100, 101]);
    tape.operation('A', 'release', [500, 501]);
    const result = check(tape);
    assert.equal(result.outcome, 'violated');
    assert.equal(verdictName(result), 'never-granted');
    assert.deepEqual(result.operations, [op]);
  });

  it('is not proven by another’s grant', () => {
    const tape = new HistoryBuilder('one-at-a-time', 'mine', ['A', 'B']);
    tape.acquire('A', 100, 120, 'a', 1500);
    tape.operation('B', 'acquire', [130, 2000]);
    tape.release('A', 500, 'redis.eval', 1, 'a');
    assert.equal(verdictName(check(tape)), 'never-granted');
  });

  it('is held as long as the server says, whatever the client says of its lease', () => {
    const tape = new HistoryBuilder('one-at-a-time', 'mine', ['A', 'B']);
    // Both say that theirs was over at once; the server had given each of them 1.5 s.
    for (const [process, at] of [
      ['A', 120],
      ['B', 320],
    ] as const) {
      tape.state(process, process, 1500, 'set', at);
      tape.operation(process, 'acquire', [at - 10, at + 1], { args: 1500, lease: { from: 0, length: 1 } });
    }
    tape.operation('A', 'release', [800, 801]);
    assert.equal(verdictName(check(tape)), 'held-by-two');
  });

  for (const [left, outcome, what] of [
    ['a:1', 'violated', 'is not given back by who has it twice and gives it back once'],
    ['a:0', 'holds', 'is given back where the key only tells who had it last'],
  ] as const) {
    it(what, () => {
      const tape = new HistoryBuilder('one-at-a-time', 'mine', ['A']);
      tape.state('a:1', 'A', 8000, 'hincrby', 110);
      tape.state('a:2', 'A', 8000, 'hincrby', 3120);
      tape.operation('A', 'acquire', [100, 3121], { args: 8000 });
      tape.state(left, 'A', 30_000, 'hincrby', 3510);
      tape.operation('A', 'release', [3500, 3511], { reply: true });
      tape.state(left, 'A', 29_000, 'seen', 4510);
      assert.equal(check(tape).outcome, outcome);
    });
  }

  it('is not given back while the server keeps it', () => {
    const tape = new HistoryBuilder('one-at-a-time', 'mine', ['A']);
    tape.acquire('A', 100, 120, 'a', 1500);
    tape.operation('A', 'release', [500, 501], { reply: true });
    tape.state(null, null, undefined, 'expired', 1620);
    const result = check(tape);
    assert.equal(result.outcome, 'violated');
    assert.equal(verdictName(result), 'not-released');
  });

  it('may be there yet when its client knows that its session is over, and the server does not', () => {
    const tape = new HistoryBuilder('one-at-a-time', 'mine', ['A']);
    tape.acquire('A', 100, 120, 'a', 100_000);
    tape.znode('A', 121);
    tape.operation('A', 'release', [500, 501], { reply: false });
    tape.state('a', 'A', 99_100, 'seen', 1000);
    assert.equal(check(tape).outcome, 'unknown');
  });

  it('may run out a moment after it was given back', () => {
    const tape = new HistoryBuilder('one-at-a-time', 'mine', ['A']);
    tape.acquire('A', 100, 120, 'a', 1500);
    tape.operation('A', 'release', [1600, 1601], { reply: false });
    tape.state(null, null, undefined, 'expired', 1622);
    assert.equal(check(tape).outcome, 'holds');
  });

  it('is granted again when it was lost before its client was told, though the server is heard a moment later', () => {
    const tape = new HistoryBuilder('one-at-a-time', 'mine', ['A', 'B']);
    const op = tape.operation('A', 'acquire', [100, 2001], { args: 1500 });
    tape.state('a', 'A', 600, 'set', 110);
    tape.state(null, null, undefined, 'expired', 711);
    tape.state('a', 'A', 1500, 'set', 2002);
    const again = tape.operation('A', 'acquire', [2500, 2601], { args: 1500 });
    tape.state(null, null, undefined, 'del', 2400);
    tape.state('a2', 'A', 1500, 'set', 2600);
    const acquisitions = acquisitionsOf(tape.history().events, lockKey);
    assert.deepEqual(
      acquisitions.map(({ invoke, grant }) => [invoke.op, grant?.state.time]),
      [
        [op, 2002e6],
        [again, 2600e6],
      ],
    );
  });

  it('counts a lease that was made longer as one', () => {
    const tape = new HistoryBuilder('one-at-a-time', 'mine', ['A', 'B']);
    tape.acquire('A', 100, 120, 'a', 1500);
    tape.state('a', 'A', 1500, 'pexpire', 1100);
    tape.state('b', 'B', 1500, 'set', 1700);
    tape.operation('B', 'acquire', [1690, 1701], { args: 1500 });
    tape.operation('A', 'release', [2000, 2001]);
    tape.operation('B', 'release', [2100, 2101]);
    tape.state(null, null, undefined, 'del', 2100.5);
    assert.equal(verdictName(check(tape)), 'held-by-two');
  });

  /** The server has no lease of the lock: its clients compare a time with the server's clock. */
  function withLeaseAsTime(second: number): HistoryBuilder {
    const tape = new HistoryBuilder('wrong-release', 'mine', ['A', 'B']);
    for (const [process, at] of [
      ['A', 100],
      ['B', second],
    ] as const) {
      tape.state(process, process, undefined, 'set', at + 1);
      tape.operation(process, 'acquire', [at, at + 2], { args: 1500, lease: { from: at * 1e6, length: 1500e6 } });
    }
    tape.operation('A', 'release', [1900, 1901], { reply: false });
    tape.operation('B', 'release', [2000, 2001], { reply: true });
    tape.state(null, null, undefined, 'del', 2001);
    return tape;
  }

  it('has the lease that its client tells of where the server has none', () => {
    assert.equal(check(withLeaseAsTime(1620)).outcome, 'holds');
    assert.equal(verdictName(check(withLeaseAsTime(1400))), 'held-by-two');
  });

  it('is over when the server has let it run out, should that be heard late', () => {
    const tape = new HistoryBuilder('crash', 'mine', ['A', 'B']);
    tape.acquire('A', 100, 120, 'a', 1500);
    tape.state(null, null, undefined, 'expired', 1612.3);
    // By what was heard of it, A's lease would end at 1,618 ms.
    tape.acquire('B', 200, 1612, 'b', 1500);
    tape.release('B', 1900, 'redis.eval', 1, 'b');
    assert.equal(check(tape).outcome, 'holds');
  });

  for (const left of [undefined, 1500]) {
    const outcome = left === undefined ? 'violated' : 'holds';
    it(`${outcome} where who waits for a holder that stands still ${left ? 'has a lease to wait for' : 'would wait for ever'}`, () => {
      const tape = new HistoryBuilder('wrong-release', 'mine', ['A', 'B']);
      const op = tape.operation('A', 'acquire', [100, 110], { args: 1500 });
      tape.operation('A', 'redis.set', [101, 105], { parent: op, reply: 'OK', line: 12 });
      tape.state('a', 'A', left, 'set', 106);
      tape.fault('freeze', 'A', 150, 5000);
      tape.operation('B', 'acquire', [200, undefined], { args: 1500 });
      const result = check(tape);
      assert.equal(result.outcome, outcome);
      assert.equal(verdictName(result), left === undefined ? 'lock-without-lease' : 'held-by-one');
      assert.equal(result.line?.line, left === undefined ? 12 : undefined);
    });
  }

  it('is whose command made its value, when a script has made it and nobody has sent it', () => {
    const tape = new HistoryBuilder('lost-reply', 'mine', ['A', 'B']);
    const acquire = tape.operation('A', 'acquire', [100, 1660], { args: 1500 });
    tape.operation('A', 'redis.eval', [101, 140], { parent: acquire, type: 'info' });
    tape.state('1', null, 1500, 'set', 110);
    const other = tape.operation('B', 'acquire', [120, undefined], { args: 1500 });
    tape.operation('B', 'redis.eval', [121, 122], { parent: other, reply: 0 });
    tape.state(null, null, undefined, 'expired', 1611);
    tape.operation('A', 'redis.eval', [1650, 1652], { parent: acquire, reply: '2' });
    tape.state('2', null, 1500, 'set', 1653);
    const result = checkLock(tape.history().events, lockKey, checkSelfWait);
    assert.equal(verdictName(result), 'waited-for-itself');
  });
});
