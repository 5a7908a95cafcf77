import assert from 'node:assert/strict';
import {
  faultIntervalsOf,
  type Interval,
  longestFaultFree,
} from '../../../../../src/common/run-model/fault-intervals.ts';
import type { CheckResult } from '../../../../../src/engine/checkers/core/check-result.ts';
import { checkLockUnderFaults } from '../../../../../src/engine/checkers/locks/lock-under-faults.ts';
import { HistoryBuilder, lockKey } from '../../../../support/histories/history-builder.ts';
import { verdictName } from '../support/golden-messages.ts';

const timeout = { toFindItself: 450, quiet: 3000 };
const check = (builder: HistoryBuilder): CheckResult =>
  checkLockUnderFaults(builder.history().events, lockKey, timeout);
const builderFor = (...processes: string[]): HistoryBuilder => new HistoryBuilder('break', 'mine', processes);

/**
 * Client A's SET succeeds at 110 ms, but the response is lost. The client gets an error at `failsAt`. Its retry
 * succeeds only after the lease from the first SET has expired.
 */
function lostReply({ failsAt = 120, ends = 800 }: { failsAt?: number; ends?: number } = {}): HistoryBuilder {
  const builder = builderFor('A');
  const op = builder.operation('A', 'acquire', [100, ends], { args: 600, token: 'a' });
  const args = [lockKey, 'a', 'PX', 600, 'NX'];
  builder.operation('A', 'redis.set', [110, failsAt], { parent: op, args, type: 'info', error: 'reset', line: 9 });
  builder.state('a', 'A', 600, 'set', 112);
  builder.state(null, null, undefined, 'expired', 712);
  builder.operation('A', 'redis.set', [ends - 10, ends - 9], { parent: op, args, reply: 'OK', line: 9 });
  builder.state('a', 'A', 600, 'set', ends - 8);
  builder.release('A', ends + 50, 'redis.eval', 1, 'a');
  return builder;
}

describe('checkLockUnderFaults', () => {
  it('fails a client that proceeds without any response, even if its next acquire is granted soon', () => {
    const builder = builderFor('A');
    builder.fault('cut', 'A>redis', 90, 150);
    const parent = builder.operation('A', 'acquire', [100, 140], { args: 600 });
    builder.operation('A', 'redis.set', [110, 120], { parent, type: 'info', error: 'reset' });
    builder.operation('A', 'release', [200, 210], { reply: false });
    builder.acquire('A', 300, 310, 'a', 600);
    assert.equal(check(builder).name, 'never-granted');
  });

  it('fails when two clients hold the lock at the same time', () => {
    const builder = builderFor('A', 'B');
    builder.acquire('A', 100, 110, 'a', 600);
    builder.fault('freeze', 'B', 120, 130);
    builder.state('b', 'B', 600, 'set', 200);
    builder.operation('B', 'acquire', [190, 201], { token: 'b' });
    builder.release('A', 300, 'redis.eval', 0, 'a');
    assert.equal(verdictName(check(builder)), 'held-by-two');
  });

  it('passes when a frozen holder keeps working after its lease expires', () => {
    const builder = builderFor('A', 'B');
    builder.acquire('A', 100, 110, 'a', 600);
    builder.fault('freeze', 'A', 150, 800);
    builder.state(null, null, undefined, 'expired', 711);
    builder.acquire('B', 110, 720, 'b', 600);
    builder.work('A', 120, 810);
    builder.release('A', 820, 'redis.eval', 0, 'a');
    builder.release('B', 900, 'redis.eval', 1, 'b');
    assert.equal(check(builder).outcome, 'holds');
  });

  it('fails when the lease is timed from a late response, unless the server granted a long enough lease', () => {
    const counted = (from: number, granted: number): CheckResult => {
      const builder = builderFor('A');
      const op = builder.operation('A', 'acquire', [100, 500], {
        args: 600,
        lease: { from: from * 1e6, length: 600e6 },
      });
      builder.operation('A', 'redis.set', [101, 499], { parent: op, reply: 'OK', line: 9 });
      builder.state('a', 'A', granted, 'set', 102);
      builder.fault('freeze', 'A', 102, 498);
      builder.release('A', 550, 'redis.eval', 1, 'a');
      return check(builder);
    };
    assert.deepEqual([verdictName(counted(500, 600)), counted(500, 600).line?.line], ['lease-overstated', 9]);
    assert.deepEqual([counted(100, 600).outcome, counted(500, 1200).outcome], ['holds', 'holds']);
  });

  it('fails when the client times the lease from a response that was only slightly delayed', () => {
    const counted = (from: number, observedAt: number): string | undefined => {
      const builder = builderFor('A');
      builder.fault('hold', 'A>redis', 100, 140);
      const lease = { from: from * 1e6, length: 600e6, stated: true } as const;
      const op = builder.operation('A', 'acquire', [100, 142], { args: 600, lease });
      builder.operation('A', 'redis.set', [101, 141], { parent: op, reply: 'OK' });
      builder.state('a', 'A', 599, 'set', observedAt);
      builder.release('A', 200, 'redis.eval', 1, 'a');
      return check(builder).name;
    };
    assert.deepEqual(
      [counted(141, 103), counted(101, 103), counted(141, 138)],
      ['lease-overstated', 'held-by-one', 'held-by-one'],
    );
  });

  it('fails when the client times the lease from a retry although the first attempt started it', () => {
    const counted = (lease: { from: number; stated?: true }, left: number, releases = 550): string | undefined => {
      const builder = builderFor('A');
      const op = builder.operation('A', 'acquire', [100, 500], { args: 600, lease: { ...lease, length: 600e6 } });
      builder.operation('A', 'redis.set', [101, 490], { parent: op, type: 'info', error: 'reset' });
      builder.state('a', 'A', 600, 'set', 102);
      builder.fault('hold', 'A>redis', 100, 490);
      builder.operation('A', 'redis.get', [495, 499], { parent: op, reply: 'a' });
      builder.state('a', 'A', left, 'seen', 510);
      builder.release('A', releases, 'redis.eval', 1, 'a');
      return check(builder).name;
    };
    assert.equal(counted({ from: 494e6, stated: true }, 192), 'lease-overstated');
    const right = [
      counted({ from: 100e6, stated: true }, 192),
      counted({ from: 495e6 }, 192),
      counted({ from: 494e6, stated: true }, 590),
      counted({ from: 494e6, stated: true }, 1, 509.9),
    ];
    assert.ok(!right.includes('lease-overstated'), String(right));
  });

  it('does not take a short lease that the client stated correctly for an overstated one', () => {
    const builder = builderFor('A');
    const lease = { from: 100e6, length: 1800e6, stated: true } as const;
    const op = builder.operation('A', 'acquire', [100, 105], { args: 1800, lease });
    builder.operation('A', 'redis.set', [101, 104], { parent: op, reply: 'OK' });
    builder.state('a', 'A', 600, 'set', 102);
    builder.operation('A', 'redis.get', [103, 104], { parent: op, type: 'info', error: 'reset' });
    builder.state('a', 'A', 590, 'seen', 112);
    builder.release('A', 200, 'redis.eval', 1, 'a');
    assert.equal(check(builder).outcome, 'holds');
  });

  describe('after a lost response', () => {
    it('fails when the client had time to recognize its own lock but kept waiting', () => {
      const result = check(lostReply());
      assert.equal(result.outcome, 'violated');
      assert.equal(verdictName(result), 'waited-for-itself');
      assert.equal(result.line?.line, 9);
    });

    it('restarts the time limit only if the next response about the lock is also lost', () => {
      const afterCommands = (...commands: [at: number, type: 'ok' | 'info', key?: string][]): string => {
        const builder = lostReply();
        const parent = builder.history().events.find((event) => event.type === 'invoke')?.op;
        for (const [at, type, key = lockKey] of commands)
          builder.operation('A', 'redis.get', [at, at + 10], { parent, args: [key], type });
        return check(builder).outcome;
      };
      assert.equal(afterCommands([600, 'info']), 'holds');
      assert.equal(afterCommands([200, 'ok', 'other'], [600, 'info']), 'holds');
      assert.equal(afterCommands([130, 'info']), 'violated');
      assert.equal(afterCommands([200, 'ok'], [600, 'info']), 'violated');
      assert.equal(afterCommands([600, 'info', 'other']), 'violated');
      assert.equal(afterCommands([720, 'info']), 'violated');
    });

    it('passes when the client received the error too late', () => {
      assert.equal(check(lostReply({ failsAt: 500 })).outcome, 'holds');
    });

    for (const [fault, target] of [
      ['freeze', 'A'],
      ['cut', 'A>redis'],
      ['freeze', 'redis'],
    ] as const) {
      it(`passes when a ${fault} of ${target} prevented the client from recognizing its own lock`, () => {
        const builder = lostReply();
        builder.fault(fault, target, 300, 500);
        assert.equal(check(builder).outcome, 'holds');
      });
    }

    it('fails when the fault affected only another client', () => {
      const builder = lostReply();
      builder.fault('freeze', 'B', 200, 700);
      builder.operation('B', 'work', [150, 160]);
      assert.equal(check(builder).outcome, 'violated');
    });
  });

  describe('without an observed grant', () => {
    it('fails with or without faults', () => {
      for (const fault of [false, true]) {
        const builder = builderFor('A');
        builder.operation('A', 'acquire', [100, 101]);
        if (fault) builder.fault('sever', 'A>redis', 90, 91);
        builder.operation('A', 'release', [300, 301], { reply: true });
        assert.equal(verdictName(check(builder)), 'never-granted');
      }
    });

    it('passes when the lock was granted to an earlier acquire that ended with an error', () => {
      const builder = builderFor('A');
      builder.fault('sever', 'A>redis', 112, 113);
      builder.operation('A', 'acquire', [100, 115], { type: 'info', error: 'reset' });
      builder.state('A', 'A', 600, 'set', 111);
      builder.operation('A', 'acquire', [130, 140]);
      builder.release('A', 300, 'redis.eval', 1, 'A');
      assert.equal(check(builder).outcome, 'holds');
    });

    it('passes when a server restart may have hidden the grant', () => {
      const builder = builderFor('A');
      builder.fault('restart', 'redis', 90, 200);
      builder.operation('A', 'acquire', [100, 150]);
      builder.operation('A', 'release', [160, 170], { reply: true });
      assert.equal(check(builder).outcome, 'holds');
    });
  });

  describe('with a key that outlives its release', () => {
    /** Client A's release completes at 310 ms, but the key remains until the lease expires at 711 ms. */
    function kept(more: { reply: boolean; answered: boolean; commands: boolean }): HistoryBuilder {
      const builder = builderFor('A');
      builder.acquire('A', 100, 110, 'a', 600);
      builder.fault('delay', 'A>redis', 120, 290);
      const op = builder.operation('A', 'release', [300, 310], { reply: more.reply });
      const how = more.answered ? { reply: 1 } : { type: 'info' as const, error: 'reset' };
      if (more.commands) builder.operation('A', 'redis.eval', [301, 309], { parent: op, ...how });
      builder.state(null, null, undefined, 'expired', 711);
      return builder;
    }

    it('fails when the server responded and the client reported a successful release', () => {
      assert.equal(verdictName(check(kept({ reply: true, answered: true, commands: true }))), 'not-released');
    });

    it('passes when the response was lost or the client considered its lease expired', () => {
      assert.equal(check(kept({ reply: true, answered: false, commands: true })).outcome, 'holds');
      assert.equal(check(kept({ reply: false, answered: true, commands: true })).outcome, 'holds');
      assert.equal(check(kept({ reply: false, answered: true, commands: false })).outcome, 'holds');
    });
  });

  describe('with a client that is still waiting at the end', () => {
    /** Client A crashes while holding the lock. Client B keeps retrying until `end`. */
    function waiting({
      left,
      end,
      fault,
    }: {
      left: number | undefined;
      end: number;
      fault?: readonly [number, number?];
    }): HistoryBuilder {
      const builder = builderFor('A', 'B');
      builder.operation('A', 'acquire', [100, 111], { token: 'a' });
      builder.state('a', 'A', left, 'set', 110);
      builder.fault('kill', 'A', 200);
      builder.life('A', 'exit', 201, 'SIGKILL');
      const op = builder.operation('B', 'acquire', [150, undefined], { args: 600 });
      if (fault) builder.fault('cut', 'B>redis', ...fault);
      for (let at = 160; at < end; at += 50)
        builder.operation('B', 'redis.set', [at, at + 1], { parent: op, reply: null, line: 9 });
      builder.state('a', 'A', left, 'seen', end);
      return builder;
    }

    it('fails when the lock has no lease and its holder has crashed', () => {
      const result = check(waiting({ left: undefined, end: 3500 }));
      assert.equal(result.outcome, 'violated');
      assert.equal(verdictName(result), 'waited-in-vain');
      assert.equal(result.line?.line, 9);
    });

    it('passes when the wait has not been fault-free for the full timeout', () => {
      assert.equal(check(waiting({ left: undefined, end: 3000 })).outcome, 'holds');
      assert.equal(check(waiting({ left: undefined, end: 3500, fault: [1000, 1500] })).outcome, 'holds');
    });

    it('fails when the lock is free but the waiter was never woken', () => {
      const builder = builderFor('A', 'B');
      builder.acquire('A', 100, 110, 'a', 600);
      builder.operation('B', 'acquire', [150, undefined]);
      builder.release('A', 200, 'redis.eval', 1, 'a');
      builder.life('A', 'ready', 201);
      builder.state(null, null, undefined, 'seen', 3400);
      const result = check(builder);
      assert.equal(result.outcome, 'violated');
      assert.equal(verdictName(result), 'waited-in-vain');
    });

    it('fails when a release never completes', () => {
      const builder = builderFor('A');
      builder.acquire('A', 100, 110, 'a', 600);
      builder.operation('A', 'release', [200, undefined]);
      builder.state(null, null, undefined, 'expired', 711);
      builder.state(null, null, undefined, 'seen', 3400);
      assert.equal(verdictName(check(builder)), 'release-without-end');
    });
  });
});

describe('fault intervals', () => {
  it('include faults on the process, its links and the servers, but not on other clients', () => {
    const builder = builderFor('A', 'B');
    builder.work('A', 100, 110);
    builder.work('B', 100, 110);
    builder.fault('freeze', 'A', 200, 300);
    builder.fault('freeze', 'B', 210, 310);
    builder.fault('hold', 'A>redis', 220);
    builder.fault('hold', 'B>redis', 230, 330);
    builder.fault('restart', 'redis', 240, 340);
    const found = faultIntervalsOf(builder.history().events, 'A').map(({ from, to }) => [from / 1e6, to / 1e6]);
    assert.deepEqual(found, [
      [200, 300],
      [220, Number.POSITIVE_INFINITY],
      [240, 340],
    ]);
  });

  it('determine the longest fault-free period', () => {
    const faultFree = (to: number, ...found: Interval[]): number => longestFaultFree({ from: 100, to }, found);
    assert.equal(faultFree(500), 400);
    assert.equal(faultFree(500, { from: 200, to: 250 }), 250);
    assert.equal(faultFree(500, { from: 300, to: 320 }, { from: 0, to: 150 }), 180);
    assert.equal(faultFree(500, { from: 0, to: Number.POSITIVE_INFINITY }), 0);
    assert.equal(faultFree(500, { from: 150, to: 450 }, { from: 200, to: 210 }), 50);
    assert.equal(faultFree(500, { from: 600, to: 700 }), 400);
  });
});
