import assert from 'node:assert/strict';
import type { CheckResult } from '../../../../src/checkers/core/check-result.ts';
import { faultIntervalsOf, type Interval, longestFaultFree } from '../../../../src/checkers/core/fault-intervals.ts';
import { checkLockUnderFaults } from '../../../../src/checkers/locks/lock-under-faults.ts';
import { HistoryBuilder, lockKey } from '../../../support/history-builder.ts';
import { verdictName } from '../support/golden-messages.ts';

const timeout = { toFindItself: 450, quiet: 3000 };
const check = (tape: HistoryBuilder): CheckResult => checkLockUnderFaults(tape.history().events, lockKey, timeout);
const tapeOf = (...processes: string[]): HistoryBuilder => new HistoryBuilder('break', 'mine', processes);

/** A's SET at 110 is granted, and its reply is lost: A hears so at `heard`, and asks on until its lease is over, and after. */
function lostReply({ heard = 120, ends = 800 }: { heard?: number; ends?: number } = {}): HistoryBuilder {
  const tape = tapeOf('A');
  const op = tape.operation('A', 'acquire', [100, ends], { args: 600, token: 'a' });
  const args = [lockKey, 'a', 'PX', 600, 'NX'];
  tape.operation('A', 'redis.set', [110, heard], { parent: op, args, type: 'info', error: 'reset', line: 9 });
  tape.state('a', 'A', 600, 'set', 112);
  tape.state(null, null, undefined, 'expired', 712);
  tape.operation('A', 'redis.set', [ends - 10, ends - 9], { parent: op, args, reply: 'OK', line: 9 });
  tape.state('a', 'A', 600, 'set', ends - 8);
  tape.release('A', ends + 50, 'redis.eval', 1, 'a');
  return tape;
}

describe('a lock under faults', () => {
  it('is wrong when two hold it at once', () => {
    const tape = tapeOf('A', 'B');
    tape.acquire('A', 100, 110, 'a', 600);
    tape.fault('freeze', 'B', 120, 130);
    tape.state('b', 'B', 600, 'set', 200);
    tape.operation('B', 'acquire', [190, 201], { token: 'b' });
    tape.release('A', 300, 'redis.eval', 0, 'a');
    assert.equal(verdictName(check(tape)), 'held-by-two');
  });

  it('is not wrong when a frozen holder works on beyond its lease', () => {
    const tape = tapeOf('A', 'B');
    tape.acquire('A', 100, 110, 'a', 600);
    tape.fault('freeze', 'A', 150, 800);
    tape.state(null, null, undefined, 'expired', 711);
    tape.acquire('B', 110, 720, 'b', 600);
    tape.work('A', 120, 810);
    tape.release('A', 820, 'redis.eval', 0, 'a');
    tape.release('B', 900, 'redis.eval', 1, 'b');
    assert.equal(check(tape).outcome, 'holds');
  });

  it('is wrong when its lease is counted from a reply that came late, unless the server has given that much', () => {
    const counted = (from: number, granted: number): CheckResult => {
      const tape = tapeOf('A');
      const op = tape.operation('A', 'acquire', [100, 500], { args: 600, lease: { from: from * 1e6, length: 600e6 } });
      tape.operation('A', 'redis.set', [101, 499], { parent: op, reply: 'OK', line: 9 });
      tape.state('a', 'A', granted, 'set', 102);
      tape.fault('freeze', 'A', 102, 498);
      tape.release('A', 550, 'redis.eval', 1, 'a');
      return check(tape);
    };
    assert.deepEqual([verdictName(counted(500, 600)), counted(500, 600).line?.line], ['lease-overstated', 9]);
    assert.deepEqual([counted(100, 600).outcome, counted(500, 1200).outcome], ['holds', 'holds']);
  });

  it('is wrong when its lease is said to run from a second try, and the server says that it runs from the first', () => {
    const counted = (lease: { from: number; stated?: true }, left: number, releases = 550): string | undefined => {
      const tape = tapeOf('A');
      const op = tape.operation('A', 'acquire', [100, 500], { args: 600, lease: { ...lease, length: 600e6 } });
      tape.operation('A', 'redis.set', [101, 490], { parent: op, type: 'info', error: 'reset' });
      tape.state('a', 'A', 600, 'set', 102);
      tape.fault('hold', 'A>redis', 100, 490);
      tape.operation('A', 'redis.get', [495, 499], { parent: op, reply: 'a' });
      tape.state('a', 'A', left, 'seen', 510);
      tape.release('A', releases, 'redis.eval', 1, 'a');
      return check(tape).name;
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

  describe('whose reply was lost', () => {
    it('is wrong when its client had the time to find that it was its own, and waited', () => {
      const result = check(lostReply());
      assert.equal(result.outcome, 'violated');
      assert.equal(verdictName(result), 'waited-for-itself');
      assert.equal(result.line?.line, 9);
    });

    it('is not wrong when its client heard of the loss too late', () => {
      assert.equal(check(lostReply({ heard: 500 })).outcome, 'holds');
    });

    for (const [fault, target] of [
      ['freeze', 'A'],
      ['cut', 'A>redis'],
      ['freeze', 'redis'],
    ] as const) {
      it(`is not wrong when a ${fault} of ${target} kept its client from finding out`, () => {
        const tape = lostReply();
        tape.fault(fault, target, 300, 500);
        assert.equal(check(tape).outcome, 'holds');
      });
    }

    it('is wrong when the fault was another’s', () => {
      const tape = lostReply();
      tape.fault('freeze', 'B', 200, 700);
      tape.operation('B', 'work', [150, 160]);
      assert.equal(check(tape).outcome, 'violated');
    });
  });

  describe('that no server gave', () => {
    it('is wrong, with faults and without', () => {
      for (const fault of [false, true]) {
        const tape = tapeOf('A');
        tape.operation('A', 'acquire', [100, 101]);
        if (fault) tape.fault('sever', 'A>redis', 90, 91);
        tape.operation('A', 'release', [300, 301], { reply: true });
        assert.equal(verdictName(check(tape)), 'never-granted');
      }
    });

    it('is not wrong when it was given to an acquire before that failed', () => {
      const tape = tapeOf('A');
      tape.fault('sever', 'A>redis', 112, 113);
      tape.operation('A', 'acquire', [100, 115], { type: 'info', error: 'reset' });
      tape.state('A', 'A', 600, 'set', 111);
      tape.operation('A', 'acquire', [130, 140]);
      tape.release('A', 300, 'redis.eval', 1, 'A');
      assert.equal(check(tape).outcome, 'holds');
    });

    it('is not wrong when nobody was there to see it: the service was down', () => {
      const tape = tapeOf('A');
      tape.fault('restart', 'redis', 90, 200);
      tape.operation('A', 'acquire', [100, 150]);
      tape.operation('A', 'release', [160, 170], { reply: true });
      assert.equal(check(tape).outcome, 'holds');
    });
  });

  describe('that is kept after its release', () => {
    /** A's release has ended at 301, the key goes by its lease at 711. */
    function kept(more: { reply: boolean; answered: boolean; commands: boolean }): HistoryBuilder {
      const tape = tapeOf('A');
      tape.acquire('A', 100, 110, 'a', 600);
      tape.fault('delay', 'A>redis', 120, 290);
      const op = tape.operation('A', 'release', [300, 310], { reply: more.reply });
      const how = more.answered ? { reply: 1 } : { type: 'info' as const, error: 'reset' };
      if (more.commands) tape.operation('A', 'redis.eval', [301, 309], { parent: op, ...how });
      tape.state(null, null, undefined, 'expired', 711);
      return tape;
    }

    it('is wrong when the server had answered, and the client says that it is given back', () => {
      assert.equal(verdictName(check(kept({ reply: true, answered: true, commands: true }))), 'not-released');
    });

    it('is left to its lease when the reply was lost, or the lease was over by the client’s clock', () => {
      assert.equal(check(kept({ reply: true, answered: false, commands: true })).outcome, 'holds');
      assert.equal(check(kept({ reply: false, answered: true, commands: true })).outcome, 'holds');
      assert.equal(check(kept({ reply: false, answered: true, commands: false })).outcome, 'holds');
    });
  });

  describe('for which somebody waits at the end', () => {
    /** A dies with the lock; B asks on until `end`. */
    function waiting({
      left,
      end,
      fault,
    }: {
      left: number | undefined;
      end: number;
      fault?: readonly [number, number?];
    }): HistoryBuilder {
      const tape = tapeOf('A', 'B');
      tape.operation('A', 'acquire', [100, 111], { token: 'a' });
      tape.state('a', 'A', left, 'set', 110);
      tape.fault('kill', 'A', 200);
      tape.life('A', 'exit', 201, 'SIGKILL');
      const op = tape.operation('B', 'acquire', [150, undefined], { args: 600 });
      if (fault) tape.fault('cut', 'B>redis', ...fault);
      for (let at = 160; at < end; at += 50)
        tape.operation('B', 'redis.set', [at, at + 1], { parent: op, reply: null, line: 9 });
      tape.state('a', 'A', left, 'seen', end);
      return tape;
    }

    it('is wrong when it has no lease and nobody can give it back', () => {
      const result = check(waiting({ left: undefined, end: 3500 }));
      assert.equal(result.outcome, 'violated');
      assert.equal(verdictName(result), 'waited-in-vain');
      assert.equal(result.line?.line, 9);
    });

    it('is not wrong before the time is over, nor while or just after a fault stands in the way', () => {
      assert.equal(check(waiting({ left: undefined, end: 3000 })).outcome, 'holds');
      assert.equal(check(waiting({ left: undefined, end: 3500, fault: [1000, 1500] })).outcome, 'holds');
    });

    it('is wrong when it is free, and its waiter was not woken', () => {
      const tape = tapeOf('A', 'B');
      tape.acquire('A', 100, 110, 'a', 600);
      tape.operation('B', 'acquire', [150, undefined]);
      tape.release('A', 200, 'redis.eval', 1, 'a');
      tape.life('A', 'ready', 201);
      tape.state(null, null, undefined, 'seen', 3400);
      const result = check(tape);
      assert.equal(result.outcome, 'violated');
      assert.equal(verdictName(result), 'waited-in-vain');
    });

    it('is wrong when its release never ends', () => {
      const tape = tapeOf('A');
      tape.acquire('A', 100, 110, 'a', 600);
      tape.operation('A', 'release', [200, undefined]);
      tape.state(null, null, undefined, 'expired', 711);
      tape.state(null, null, undefined, 'seen', 3400);
      assert.equal(verdictName(check(tape)), 'release-without-end');
    });
  });
});

describe('disturbances', () => {
  it('are those of a process, of its links and of services, and no other’s', () => {
    const tape = tapeOf('A', 'B');
    tape.work('A', 100, 110);
    tape.work('B', 100, 110);
    tape.fault('freeze', 'A', 200, 300);
    tape.fault('freeze', 'B', 210, 310);
    tape.fault('hold', 'A>redis', 220);
    tape.fault('hold', 'B>redis', 230, 330);
    tape.fault('restart', 'redis', 240, 340);
    const found = faultIntervalsOf(tape.history().events, 'A').map(({ from, to }) => [from / 1e6, to / 1e6]);
    assert.deepEqual(found, [
      [200, 300],
      [220, Number.POSITIVE_INFINITY],
      [240, 340],
    ]);
  });

  it('leave the longest peace between them', () => {
    const peace = (to: number, ...found: Interval[]): number => longestFaultFree({ from: 100, to }, found);
    assert.equal(peace(500), 400);
    assert.equal(peace(500, { from: 200, to: 250 }), 250);
    assert.equal(peace(500, { from: 300, to: 320 }, { from: 0, to: 150 }), 180);
    assert.equal(peace(500, { from: 0, to: Number.POSITIVE_INFINITY }), 0);
    assert.equal(peace(500, { from: 150, to: 450 }, { from: 200, to: 210 }), 50);
    assert.equal(peace(500, { from: 600, to: 700 }), 400);
  });
});
