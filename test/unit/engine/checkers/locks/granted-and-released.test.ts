import assert from 'node:assert/strict';
import { checkExclusion } from '../../../../../src/engine/checkers/locks/exclusion/mutual-exclusion.ts';
import { checkLock } from '../../../../../src/engine/checkers/locks/granted-and-released.ts';
import { acquisitionsOf } from '../../../../../src/engine/checkers/locks/model/server-grants.ts';
import { checkSelfWait } from '../../../../../src/engine/checkers/locks/waiting/waiting-for-own-lock.ts';
import { HistoryBuilder, lockKey } from '../../../../support/histories/history-builder.ts';
import { verdictName } from '../support/golden-messages.ts';

const check = (builder: HistoryBuilder) => checkLock(builder.history().events, lockKey, checkExclusion);

describe('checkLock', () => {
  it('passes when every acquisition was granted and released', () => {
    const builder = new HistoryBuilder('one-at-a-time', 'mine', ['A', 'B']);
    builder.acquire('A', 100, 120, 'a', 1500);
    builder.release('A', 500, 'redis.eval', 1, 'a');
    builder.acquire('B', 110, 560, 'b', 1500);
    builder.release('B', 900, 'redis.eval', 1, 'b');
    assert.equal(check(builder).outcome, 'holds');
  });

  it('fails when a client claims a lock that no server granted', () => {
    const builder = new HistoryBuilder('one-at-a-time', 'mine', ['A']);
    const op = builder.operation('A', 'acquire', [100, 101]);
    builder.operation('A', 'release', [500, 501]);
    const result = check(builder);
    assert.equal(result.outcome, 'violated');
    assert.equal(verdictName(result), 'never-granted');
    assert.deepEqual(result.operations, [op]);
  });

  it("does not accept another client's grant as evidence", () => {
    const builder = new HistoryBuilder('one-at-a-time', 'mine', ['A', 'B']);
    builder.acquire('A', 100, 120, 'a', 1500);
    builder.operation('B', 'acquire', [130, 2000]);
    builder.release('A', 500, 'redis.eval', 1, 'a');
    assert.equal(verdictName(check(builder)), 'never-granted');
  });

  it('does not attribute an unread value to a client that lost a response earlier', () => {
    const builder = new HistoryBuilder('one-at-a-time', 'mine', ['A', 'B']);
    const parent = builder.operation('A', 'acquire', [100, 120], { type: 'info' });
    builder.operation('A', 'redis.set', [101, 119], { parent, type: 'info' });
    builder.operation('B', 'acquire', [900, 902]);
    builder.state('', null, undefined, 'hset', 904);
    builder.release('B', 904, 'redis.eval', 1, 'b');
    assert.notEqual(check(builder).outcome, 'violated');
  });

  it("prefers the server's lease to the lease that the client reports", () => {
    const builder = new HistoryBuilder('one-at-a-time', 'mine', ['A', 'B']);
    // Each client reports that its lease expired immediately, although the server granted a 1.5-second lease.
    for (const [process, at] of [
      ['A', 120],
      ['B', 320],
    ] as const) {
      builder.state(process, process, 1500, 'set', at);
      builder.operation(process, 'acquire', [at - 10, at + 1], { args: 1500, lease: { from: 0, length: 1 } });
    }
    builder.operation('A', 'release', [800, 801]);
    assert.equal(verdictName(check(builder)), 'held-by-two');
  });

  for (const [left, outcome, title] of [
    ['a:1', 'violated', 'fails when a reentrant lock is acquired twice and released once'],
    ['a:0', 'holds', 'treats the lock as released when the key only records its last holder'],
  ] as const) {
    it(title, () => {
      const builder = new HistoryBuilder('one-at-a-time', 'mine', ['A']);
      builder.state('a:1', 'A', 8000, 'hincrby', 110);
      builder.state('a:2', 'A', 8000, 'hincrby', 3120);
      builder.operation('A', 'acquire', [100, 3121], { args: 8000 });
      builder.state(left, 'A', 30_000, 'hincrby', 3510);
      builder.operation('A', 'release', [3500, 3511], { reply: true });
      builder.state(left, 'A', 29_000, 'seen', 4510);
      assert.equal(check(builder).outcome, outcome);
    });
  }

  it('fails when the lock stays on the server after its release', () => {
    const builder = new HistoryBuilder('one-at-a-time', 'mine', ['A']);
    builder.acquire('A', 100, 120, 'a', 1500);
    builder.operation('A', 'release', [500, 501], { reply: true });
    builder.state(null, null, undefined, 'expired', 1620);
    const result = check(builder);
    assert.equal(result.outcome, 'violated');
    assert.equal(verdictName(result), 'not-released');
  });

  it('is inconclusive when the client detects session expiration before the server removes the lock', () => {
    const builder = new HistoryBuilder('one-at-a-time', 'mine', ['A']);
    builder.acquire('A', 100, 120, 'a', 100_000);
    builder.znode('A', 121);
    builder.operation('A', 'release', [500, 501], { reply: false });
    builder.state('a', 'A', 99_100, 'seen', 1000);
    assert.equal(check(builder).outcome, 'unknown');
  });

  it('passes when the lease expires just after the release', () => {
    const builder = new HistoryBuilder('one-at-a-time', 'mine', ['A']);
    builder.acquire('A', 100, 120, 'a', 1500);
    builder.operation('A', 'release', [1600, 1601], { reply: false });
    builder.state(null, null, undefined, 'expired', 1622);
    assert.equal(check(builder).outcome, 'holds');
  });

  it('matches an acquire to its second grant when the first expired, even if that grant is observed late', () => {
    const builder = new HistoryBuilder('one-at-a-time', 'mine', ['A', 'B']);
    const op = builder.operation('A', 'acquire', [100, 2001], { args: 1500 });
    builder.state('a', 'A', 600, 'set', 110);
    builder.state(null, null, undefined, 'expired', 711);
    builder.state('a', 'A', 1500, 'set', 2002);
    const again = builder.operation('A', 'acquire', [2500, 2601], { args: 1500 });
    builder.state(null, null, undefined, 'del', 2400);
    builder.state('a2', 'A', 1500, 'set', 2600);
    const acquisitions = acquisitionsOf(builder.history().events, lockKey);
    assert.deepEqual(
      acquisitions.map(({ invoke, grant }) => [invoke.op, grant?.state.time]),
      [
        [op, 2002e6],
        [again, 2600e6],
      ],
    );
  });

  it('treats a renewed lease as one continuous hold', () => {
    const builder = new HistoryBuilder('one-at-a-time', 'mine', ['A', 'B']);
    builder.acquire('A', 100, 120, 'a', 1500);
    builder.state('a', 'A', 1500, 'pexpire', 1100);
    builder.state('b', 'B', 1500, 'set', 1700);
    builder.operation('B', 'acquire', [1690, 1701], { args: 1500 });
    builder.operation('A', 'release', [2000, 2001]);
    builder.operation('B', 'release', [2100, 2101]);
    builder.state(null, null, undefined, 'del', 2100.5);
    assert.equal(verdictName(check(builder)), 'held-by-two');
  });

  /** Builds a history in which the key has no TTL. Instead, the clients compare a deadline with the server's clock. */
  function withLeaseAsTime(second: number): HistoryBuilder {
    const builder = new HistoryBuilder('wrong-release', 'mine', ['A', 'B']);
    for (const [process, at] of [
      ['A', 100],
      ['B', second],
    ] as const) {
      builder.state(process, process, undefined, 'set', at + 1);
      builder.operation(process, 'acquire', [at, at + 2], { args: 1500, lease: { from: at * 1e6, length: 1500e6 } });
    }
    builder.operation('A', 'release', [1900, 1901], { reply: false });
    builder.operation('B', 'release', [2000, 2001], { reply: true });
    builder.state(null, null, undefined, 'del', 2001);
    return builder;
  }

  it("uses the client's reported lease when the key has no TTL", () => {
    assert.equal(check(withLeaseAsTime(1620)).outcome, 'holds');
    assert.equal(verdictName(check(withLeaseAsTime(1400))), 'held-by-two');
  });

  it('ends a hold when a time skip expires the key, even if a read sees the removal before its notification', () => {
    const outcomeAfter = (cause) => {
      const builder = new HistoryBuilder('one-at-a-time', 'mine', ['A', 'B']);
      builder.acquire('A', 100, 120, 'a', 1500);
      builder.state(null, null, undefined, 'seen', 400);
      builder.state(null, null, undefined, cause, 401);
      builder.acquire('B', 410, 420, 'b', 1500);
      builder.operation('A', 'release', [600, 601], { reply: false });
      builder.release('B', 700, 'redis.eval', 1, 'b');
      return check(builder).outcome;
    };
    assert.deepEqual(['expired', 'del'].map(outcomeAfter), ['holds', 'violated']);
  });

  it('ends a hold when the key expires, even if the expiration is observed late', () => {
    const builder = new HistoryBuilder('crash', 'mine', ['A', 'B']);
    builder.acquire('A', 100, 120, 'a', 1500);
    builder.state(null, null, undefined, 'expired', 1612.3);
    // According to the observed TTL, A's lease would expire at 1,618 ms.
    builder.acquire('B', 200, 1612, 'b', 1500);
    builder.release('B', 1900, 'redis.eval', 1, 'b');
    assert.equal(check(builder).outcome, 'holds');
  });

  for (const left of [undefined, 1500]) {
    const outcome = left === undefined ? 'violated' : 'holds';
    it(`${left ? 'passes' : 'fails'} when a client waits for a frozen holder that has ${left ? 'a' : 'no'} lease`, () => {
      const builder = new HistoryBuilder('wrong-release', 'mine', ['A', 'B']);
      const op = builder.operation('A', 'acquire', [100, 110], { args: 1500 });
      builder.operation('A', 'redis.set', [101, 105], { parent: op, reply: 'OK', line: 12 });
      builder.state('a', 'A', left, 'set', 106);
      builder.fault('freeze', 'A', 150, 5000);
      builder.operation('B', 'acquire', [200, undefined], { args: 1500 });
      const result = check(builder);
      assert.equal(result.outcome, outcome);
      assert.equal(verdictName(result), left === undefined ? 'lock-without-lease' : 'held-by-one');
      assert.equal(result.line?.line, left === undefined ? 12 : undefined);
    });
  }

  it('attributes a script-generated lock value to the client that ran the script', () => {
    const builder = new HistoryBuilder('lost-reply', 'mine', ['A', 'B']);
    const acquire = builder.operation('A', 'acquire', [100, 1660], { args: 1500 });
    builder.operation('A', 'redis.eval', [101, 140], { parent: acquire, type: 'info' });
    builder.state('1', null, 1500, 'set', 110);
    const other = builder.operation('B', 'acquire', [120, undefined], { args: 1500 });
    builder.operation('B', 'redis.eval', [121, 122], { parent: other, reply: 0 });
    builder.state(null, null, undefined, 'expired', 1611);
    builder.operation('A', 'redis.eval', [1650, 1652], { parent: acquire, reply: '2' });
    builder.state('2', null, 1500, 'set', 1653);
    const result = checkLock(builder.history().events, lockKey, checkSelfWait);
    assert.equal(verdictName(result), 'waited-for-itself');
  });
});
