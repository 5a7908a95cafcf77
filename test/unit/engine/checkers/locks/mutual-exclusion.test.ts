import assert from 'node:assert/strict';
import { checkExclusion } from '../../../../../src/engine/checkers/locks/exclusion/mutual-exclusion.ts';
import { verdictName, withoutMessages } from '../support/golden-messages.ts';
import { key, Script } from '../support/lock-history-builder.ts';

describe('checkExclusion', () => {
  it('counts the acquisitions in a passing run', () => {
    const script = new Script();
    for (const [i, process] of ['A', 'B', 'C'].entries()) {
      script.acquire(i * 100, process, 1500);
      script.did(i * 100 + 50, process, 'release', true);
    }
    script.invoke(400, 'D', 'acquire');
    assert.deepEqual(withoutMessages(checkExclusion(script.events, key)), {
      outcome: 'holds',
      name: 'held-by-one',
      operations: [],
    });
  });

  it('is inconclusive when no client ever acquires the lock', () => {
    const script = new Script();
    script.end(5, script.invoke(0, 'A', 'acquire'), 'fail');
    const result = checkExclusion(script.events, key);
    assert.equal(result.outcome, 'unknown');
    assert.equal(verdictName(result), 'never-held');
  });

  /**
   * Client A is frozen until its lease expires, and client B acquires the lock. Client A then deletes B's key, which
   * lets client C acquire the lock too.
   */
  function wrongRelease(withServer: boolean): { script: Script; del: number } {
    const script = new Script();
    const state: Script['state'] = (...args) => withServer && script.state(...args);
    if (withServer) script.acquire(0, 'A', 1500);
    else script.end(1, script.invoke(0, 'A', 'acquire'), 'ok', { lease: { from: 0, length: 1_500_000_000 } });
    script.fault(200, 'freeze', 'A');
    state(1500, null, null, 'expired');
    script.end(1531, script.invoke(1530, 'B', 'acquire'), 'ok', {
      lease: { from: 1_530_000_000, length: 1_500_000_000 },
    });
    state(1531, 'B', 1500);
    script.fault(1780, 'freeze', 'A', 'end');
    const release = script.invoke(1800, 'A', 'release');
    const del = script.invoke(1800, 'A', 'redis.del', { parent: release, line: 20 });
    script.end(1801, del, 'ok', { value: 1 });
    state(1802, null, null, 'del');
    script.end(1803, release, 'ok', { value: true });
    const next = script.invoke(1840, 'C', 'acquire');
    state(1842, 'C', 1500);
    script.end(1841, next, 'ok', { lease: { from: 1_840_000_000, length: 1_500_000_000 } });
    script.did(2481, 'B', 'release', true);
    return { script, del };
  }

  for (const withServer of [true, false]) {
    it(`blames the DEL of a client whose lease had expired, ${withServer ? 'with' : 'without'} server states`, () => {
      const { script, del } = wrongRelease(withServer);
      const { operations, advice, ...verdict } = withoutMessages(checkExclusion(script.events, key));
      assert.equal(operations.length, 2);
      assert.match(advice?.en ?? '', /Compare and delete/);
      assert.deepEqual(verdict, {
        outcome: 'violated',
        name: 'held-by-two',
        interval: { from: 1_841_000_000, to: 2_481_000_000 },
        guilty: del,
        line: { file: 'redis-lock/naive.ts', line: 20 },
      });
    });
  }

  /**
   * Client B holds the lock until 900 ms and does not report a lease. The `between` callback adds the events that occur
   * before client C acquires the lock.
   */
  function lostUnderB(between: (script: Script) => void): ReturnType<typeof checkExclusion> {
    const script = new Script();
    script.acquire(0, 'B');
    between(script);
    script.acquire(500, 'C');
    script.did(900, 'B', 'release', true);
    const result = checkExclusion(script.events, key);
    assert.equal(result.outcome, 'violated');
    return result;
  }

  it('names the client that releases a lock it never acquired', () => {
    const result = lostUnderB((script) => {
      script.end(101, script.invoke(100, 'A', 'acquire'), 'fail');
      script.did(120, 'A', 'redis.del', 1, { parent: script.invoke(120, 'A', 'release', { line: 31 }) });
      script.state(121, null, null);
    });
    assert.equal(verdictName(result), 'held-by-two');
    assert.deepEqual(result.line, { file: 'redis-lock/naive.ts', line: 31 });
  });

  it('reports a deletion that was delayed in transit', () => {
    const result = lostUnderB((script) => {
      script.events.length = 0;
      script.acquire(0, 'A', 100);
      const del = script.invoke(90, 'A', 'redis.del', { parent: script.invoke(90, 'A', 'release') });
      script.state(101, null, null, 'expired');
      script.acquire(110, 'B');
      script.state(300, null, null);
      script.end(301, del, 'ok', { value: 1 });
    });
    assert.equal(verdictName(result), 'held-by-two');
  });

  it('does not blame the release of an earlier hold with the same token', () => {
    const script = new Script();
    const take = (ms: number, process: string, more: object = {}): void => {
      const op = script.invoke(ms, process, 'acquire');
      script.did(ms, process, 'redis.set', 'OK', { parent: op, line: 9 });
      script.state(ms + 1, process, null);
      script.end(ms + 2, op, 'ok', { token: process, ...more });
    };
    take(0, 'B');
    const release = script.invoke(50, 'B', 'release');
    script.did(50, 'B', 'redis.del', 1, { parent: release, line: 20 });
    script.state(51, null, null);
    script.end(52, release, 'ok', { value: true });
    take(100, 'B');
    take(300, 'C');
    script.log(900);
    const result = checkExclusion(script.events, key);
    assert.equal(verdictName(result), 'held-by-two');
    assert.deepEqual(result.line, { file: 'redis-lock/naive.ts', line: 9 });
  });

  it('blames no command when either of two clients could have deleted the key', () => {
    const result = lostUnderB((script) => {
      script.did(120, 'A', 'redis.del', 1);
      script.did(120, 'D', 'redis.del', 1);
      script.state(121, null, null);
    });
    assert.equal(verdictName(result), 'held-by-two');
    assert.equal(result.guilty, undefined);
  });

  it('does not blame a script that deleted nothing', () => {
    const result = lostUnderB((script) => {
      script.did(120, 'A', 'redis.eval', 0, { parent: script.invoke(120, 'A', 'release') });
      script.state(121, null, null);
    });
    assert.equal(verdictName(result), 'held-by-two');
    assert.equal(result.guilty, undefined);
  });

  it('distinguishes a lease that expired during a freeze from a lease that its holder ignored', () => {
    const frozen = lostUnderB((script) => {
      script.fault(100, 'freeze', 'B');
      script.state(300, null, null, 'expired');
    });
    assert.equal(verdictName(frozen), 'held-by-two');
    const ignored = lostUnderB((script) => script.state(300, null, null, 'expired'));
    assert.equal(verdictName(ignored), 'held-by-two');
  });

  it('reports a lock that was lost in a server restart', () => {
    const result = lostUnderB((script) => {
      script.fault(200, 'restart', 'redis');
      script.state(260, null, null, 'seen');
    });
    assert.equal(verdictName(result), 'held-by-two');
    assert.equal(result.guilty, undefined);
  });

  it('blames a SET that overwrites the lock', () => {
    const script = new Script();
    script.acquire(0, 'B');
    const set = script.acquire(500, 'C');
    script.did(900, 'B', 'release', true);
    const result = checkExclusion(script.events, key);
    assert.equal(verdictName(result), 'held-by-two');
    assert.equal(result.guilty, set);
    assert.equal(result.line?.line, 9);
  });

  it("does not confuse the previous holder's release with the deletion of the current lock", () => {
    const result = lostUnderB((script) => {
      script.events.length = 0;
      script.acquire(0, 'D', 1500);
      script.did(20, 'D', 'redis.del', 1, { parent: script.invoke(20, 'D', 'release') });
      script.state(22, null, null);
      script.acquire(50, 'B');
      script.did(120, 'A', 'redis.del', 1, { parent: script.invoke(120, 'A', 'release') });
      script.state(121, null, null);
    });
    assert.equal(verdictName(result), 'held-by-two');
    assert.notEqual(result.guilty, undefined);
  });

  it("distinguishes a process's grants by token, however late they are observed", () => {
    const script = new Script();
    const acquired = (ms: number, process: string, token: string): void => {
      script.end(ms, script.invoke(ms - 2, process, 'acquire'), 'ok', { token });
    };
    const observed = (ms: number, process: string, token: string): void => {
      script.state(ms, process, null);
      const seen = script.events.at(-1);
      if (seen?.type === 'state') seen.value = token;
    };
    acquired(2, 'B', 'token-1');
    script.invoke(20, 'B', 'acquire');
    observed(21, 'B', 'token-1');
    script.did(100, 'A', 'redis.del', 1, { parent: script.invoke(100, 'A', 'release') });
    script.state(101, null, null);
    acquired(200, 'C', 'token-2');
    observed(201, 'C', 'token-2');
    script.log(400);
    const result = checkExclusion(script.events, key);
    assert.equal(verdictName(result), 'held-by-two');
  });

  it('ignores a DEL sent after the second acquisition, even if the deletion is observed later still', () => {
    const script = new Script();
    script.acquire(0, 'B');
    script.did(120, 'A', 'redis.del', 1, { parent: script.invoke(120, 'A', 'release') });
    script.end(200, script.invoke(190, 'C', 'acquire'), 'ok');
    script.did(202, 'D', 'redis.del', 1);
    script.state(205, null, null);
    script.state(205, 'C', null);
    script.did(900, 'B', 'release', true);
    const result = checkExclusion(script.events, key);
    assert.equal(verdictName(result), 'held-by-two');
  });

  it('considers a DEL without a response, because it may have arrived late', () => {
    const result = lostUnderB((script) => {
      script.events.length = 0;
      script.end(5, script.invoke(0, 'D', 'redis.del', { parent: script.invoke(0, 'D', 'release') }), 'info');
      script.acquire(10, 'B');
      script.did(120, 'A', 'redis.del', 1, { parent: script.invoke(120, 'A', 'release') });
      script.state(121, null, null);
    });
    assert.equal(verdictName(result), 'held-by-two');
  });

  it("identifies whose lock was deleted, even if that client's acquire returned afterward", () => {
    const script = new Script();
    const late = script.invoke(0, 'C', 'acquire');
    script.state(2, 'C', null);
    script.did(50, 'A', 'redis.del', 1, { parent: script.invoke(50, 'A', 'release') });
    script.state(51, null, null);
    script.acquire(60, 'B');
    script.end(100, late, 'ok');
    script.log(200);
    const result = checkExclusion(script.events, key);
    assert.equal(verdictName(result), 'held-by-two');
  });

  it('does not blame an earlier restart', () => {
    const script = new Script();
    script.fault(0, 'restart', 'redis');
    script.state(5, null, null, 'seen');
    script.acquire(10, 'B');
    script.state(300, null, null);
    script.acquire(500, 'C');
    script.did(900, 'B', 'release', true);
    script.fault(950, 'restart', 'redis');
    assert.equal(verdictName(checkExclusion(script.events, key)), 'held-by-two');
  });

  it('does not guess which client lost the lock when the acquires overlap and no server was observed', () => {
    const script = new Script();
    const first = script.invoke(0, 'B', 'acquire');
    const second = script.invoke(1, 'C', 'acquire');
    const lease = { from: 0, length: 1_500_000_000 };
    script.end(10, first, 'ok', { lease });
    script.did(20, 'A', 'redis.del', 1, { parent: script.invoke(20, 'A', 'release') });
    script.end(30, second, 'ok', { lease });
    script.log(100);
    assert.equal(checkExclusion(script.events, key).cause, undefined);
  });

  it('omits the cause when the history does not prove one', () => {
    assert.equal(lostUnderB((script) => script.state(300, null, null, 'seen')).cause, undefined);
  });
});
