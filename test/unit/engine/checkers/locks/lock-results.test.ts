import assert from 'node:assert/strict';
import { lockSearch } from '../../../../../src/course/workloads/locks/lock-search.ts';
import { protectedOrder } from '../../../../../src/course/workloads/locks/protected-store.ts';
import { checkModel } from '../../../../../src/engine/checkers/core/model/check-model.ts';
import { checkRenewal } from '../../../../../src/engine/checkers/locks/leases/renewal.ts';
import { checkLeaseLength } from '../../../../../src/engine/checkers/locks/leases/wrong-lease.ts';
import { checkRefusals } from '../../../../../src/engine/checkers/locks/lock-refusals.ts';
import { checkLiveness } from '../../../../../src/engine/checkers/locks/waiting/liveness.ts';
import { HistoryBuilder, lockKey } from '../../../../support/histories/history-builder.ts';

const masters = ['m1', 'm2', 'm3', 'm4', 'm5'];
const newHistory = (): HistoryBuilder => new HistoryBuilder('break', 'mine', ['A', 'B']);
const resultOf = (builder: HistoryBuilder, servers = ['redis']): string | undefined =>
  checkRefusals(builder.history().events, lockKey, servers)?.name;

describe('checkRefusals', () => {
  it('allows a refusal only if a majority of the masters was unreachable', () => {
    const results = [0, 2, 3].map((count) => {
      const builder = newHistory();
      for (const master of masters.slice(0, count)) builder.fault('cut', `A>${master}`, 50, 500);
      builder.operation('A', 'acquire', [100, 105], { type: 'fail', error: 'no majority' });
      return resultOf(builder, masters);
    });
    assert.deepEqual(results, ['needless-refusal', 'needless-refusal', undefined]);
  });

  it('is inconclusive if the client may have timed out while connecting', () => {
    const builder = newHistory();
    builder.operation('A', 'acquire', [100, 300], { type: 'fail', error: 'no majority' });
    assert.equal(resultOf(builder, masters), 'failed-after-slow-response');
  });
});

describe('the lock model', () => {
  function judged(builder: HistoryBuilder, services = ['redis']): string | undefined {
    const { model } = lockSearch({ key: lockKey, services, survivesRestart: true, protects: protectedOrder }).workload;
    assert.ok(model);
    return checkModel(model, builder.history().events)?.name;
  }

  /** Returns the verdicts for a release at `at` that returns true and one that returns false. */
  const releases = (at: number, prepare: (builder: HistoryBuilder) => void, services?: string[]): unknown[] =>
    [true, false].map((reply) => {
      const builder = newHistory();
      prepare(builder);
      const parent = builder.operation('A', 'release', [at, at + 5], { reply });
      for (const service of services ?? []) builder.operation('A', 'redis.eval', [at + 1, at + 2], { parent, service });
      return judged(builder, services);
    });
  const acquires = (builder: HistoryBuilder): unknown => builder.acquire('A', 100, 110, 'a', 600);

  it('requires release to return true early in the lease, even after a fault that ended before the grant', () => {
    assert.deepEqual(releases(200, acquires), [undefined, 'invalid-result']);
    const afterOutage = releases(200, (builder) => {
      builder.fault('cut', 'A>redis', 90, 105);
      acquires(builder);
    });
    assert.deepEqual(afterOutage, [undefined, 'invalid-result']);
  });

  it('allows either result once the lock is in doubt', () => {
    assert.deepEqual(releases(500, acquires), [undefined, undefined]);
    const duringOutage = releases(200, (builder) => {
      acquires(builder);
      builder.fault('cut', 'A>redis', 190, 300);
    });
    assert.deepEqual(duringOutage, [undefined, undefined]);
  });

  it('requires release to return false after an expiration or a later acquisition, even during a fault', () => {
    const expired = releases(800, (builder) => {
      acquires(builder);
      builder.state(null, null, undefined, 'expired', 711);
      builder.fault('cut', 'A>redis', 790, 900);
    });
    const overtaken = releases(800, (builder) => {
      acquires(builder);
      builder.acquire('B', 120, 720, 'b', 600);
    });
    for (const results of [expired, overtaken]) assert.deepEqual(results, ['invalid-result', undefined]);
  });

  it('follows the majority of the masters', () => {
    const withVotes = (at: number, prepare: (builder: HistoryBuilder) => void): unknown[] =>
      releases(
        at,
        (builder) => {
          builder.operation('A', 'acquire', [100, 115], { args: 600 });
          for (const master of masters) builder.state('a', 'A', 600, 'set', 110, master);
          prepare(builder);
        },
        masters,
      );
    const down = (count: number): unknown[] =>
      withVotes(200, (builder) => {
        for (const master of masters.slice(0, count)) builder.fault('kill', master, 150);
      });
    assert.deepEqual(down(2), [undefined, 'invalid-result']);
    assert.deepEqual(down(3), [undefined, undefined]);
    const expired = withVotes(720, (builder) => {
      for (const master of masters.slice(0, 3)) builder.state(null, null, undefined, 'expired', 711, master);
    });
    assert.deepEqual(expired, ['invalid-result', undefined]);
  });

  it('requires the store to keep the last accepted write', () => {
    const results = ['packed', 'new'].map((status) => {
      const builder = newHistory();
      acquires(builder);
      builder.operation('A', 'write', [120, 125], { args: 'packed', reply: true });
      builder.row('packed', 1, 124);
      builder.row(status, 0, 140);
      return judged(builder);
    });
    assert.deepEqual(results, [undefined, 'wrong-final-state']);
  });
});

describe('checkLeaseLength', () => {
  it('accepts about the requested lease, or one that is rounded up to a second', () => {
    const results = [300, 590, 1000, 1200].map((left) => {
      const builder = newHistory();
      builder.operation('A', 'acquire', [100, 105], { args: 600 });
      builder.state('a', 'A', left, 'set', 104);
      return checkLeaseLength(builder.history().events, lockKey)?.name;
    });
    assert.deepEqual(results, ['wrong-lease', undefined, undefined, 'wrong-lease']);
  });

  it("judges a waiter's lease when its acquire returns, whichever lease it was handed", () => {
    const results = [580, 1780, 5000].map((left) => {
      const builder = newHistory();
      builder.acquire('A', 100, 110, 'a', 600);
      builder.operation('B', 'acquire', [120, 210], { args: 1800 });
      builder.operation('A', 'release', [200, 205]);
      builder.state('b', 'B', 600, 'set', 204);
      builder.state('b', 'B', left, 'seen', 220);
      return checkLeaseLength(builder.history().events, lockKey)?.name;
    });
    assert.deepEqual(results, ['wrong-lease', undefined, 'wrong-lease']);
  });
});

describe('checkRenewal', () => {
  function expiresDuringWork(outageEnd?: number, isStopped = false): string | undefined {
    const builder = newHistory();
    builder.acquire('A', 100, 110, 'a', 600);
    if (outageEnd) builder.fault('cut', 'A>redis', 200, outageEnd);
    builder.operation('A', 'work', [120, 1300], isStopped ? { reply: false } : {});
    builder.state(null, null, undefined, 'expired', 711);
    return checkRenewal(builder.history().events, lockKey)?.name;
  }

  it('fails a holder that had time to renew its lease', () => {
    assert.equal(expiresDuringWork(), 'lost-while-working');
    assert.equal(expiresDuringWork(220), 'lost-while-working');
  });

  for (const [renewal, answeredAt, isApplied, expected] of [
    ['succeeded after a short delay', 230, true, 'lost-while-working'],
    ['reached the server too late', 360, false, undefined],
    ['succeeded but was answered much later', 550, true, undefined],
    ['succeeded but was never answered', undefined, true, undefined],
  ] as const) {
    it(`${expected ? 'fails' : 'excuses'} a holder whose last renewal before a time skip ${renewal}`, () => {
      const builder = newHistory();
      const parent = builder.acquire('A', 100, 110, 'a', 600);
      builder.operation('A', 'work', [120, 1300], {});
      builder.operation('A', 'redis.eval', [200, answeredAt], { parent, reply: Number(isApplied) });
      if (isApplied) builder.state('a', 'A', 600, 'expire', 225);
      // Checkers do not receive time skips, so the lease appears to expire early.
      builder.state(null, null, undefined, 'expired', 350);
      assert.equal(checkRenewal(builder.history().events, lockKey)?.name, expected);
    });
  }

  it('accepts a renewal that writes the key again', () => {
    const builder = newHistory();
    builder.acquire('A', 100, 110, 'a', 600);
    builder.operation('A', 'work', [120, 900], {});
    builder.state('a', 'A', 600, 'set', 500);
    assert.equal(checkRenewal(builder.history().events, lockKey), undefined);
  });

  it('fails a holder that signals `lost` instead of renewing, unless a fault delayed its request', () => {
    const results = [undefined, 50, 109].map((outageEnd) => {
      const builder = newHistory();
      if (outageEnd) builder.fault('cut', 'A>redis', 10, outageEnd);
      builder.acquire('A', 100, 110, 'a', 600);
      builder.operation('A', 'work', [120, 705], { reply: false });
      builder.release('A', 706, 'redis.eval', 1, 'a');
      return checkRenewal(builder.history().events, lockKey)?.name;
    });
    assert.deepEqual(results, ['gave-up-its-lock', 'gave-up-its-lock', undefined]);
  });

  it('explains a `lost` signal that comes early in the lease', () => {
    const builder = newHistory();
    builder.acquire('A', 100, 110, 'a', 600);
    builder.operation('A', 'work', [120, 125], { reply: false });
    builder.release('A', 126, 'redis.eval', 1, 'a');
    const result = checkRenewal(builder.history().events, lockKey);
    assert.match(result?.cause?.en ?? '', /^A signaled `lost` at 125 ms\. .* earlier lock/);
  });

  it('excuses a holder that was cut off, or that stopped working after a fault', () => {
    assert.equal(expiresDuringWork(650), undefined);
    assert.equal(expiresDuringWork(220, true), undefined);
  });
});

describe('checkLiveness with a protected store', () => {
  it('blames a stuck write instead of the client that waits behind it', () => {
    const builder = newHistory();
    builder.operation('B', 'acquire', [100, undefined]);
    builder.operation('A', 'write', [200, undefined]);
    builder.state('a', 'A', 600, 'seen', 4000);
    assert.equal(checkLiveness(builder.history().events, lockKey, 3000)?.name, 'write-without-end');
  });
});
