import assert from 'node:assert/strict';
import { checkPollingCost, lockCost } from '../../../../../src/engine/checkers/locks/waiting/polling-cost.ts';
import { verdictName } from '../support/golden-messages.ts';
import { key, Script } from '../support/lock-history-builder.ts';

/**
 * Client A holds the lock while client B polls `tries` times. Client B then acquires the lock. The checker must ignore
 * the commands that A sends before B arrives.
 */
function handedOver(tries: number, order: readonly string[] = ['A', 'B']): Script {
  const script = new Script();
  const early = script.invoke(0, 'A', 'acquire');
  for (let i = 0; i < 50; i++) script.did(i, 'A', 'redis.evalsha', null, { parent: early });
  script.end(60, early, 'ok');
  script.end(62, script.invoke(61, 'A', 'release'), 'ok');

  const own = script.invoke(100, order[0] ?? '', 'acquire');
  const waiting = script.invoke(101, order[1] ?? '', 'acquire');
  script.did(102, order[0] ?? '', 'redis.set', 'OK', { parent: own });
  script.end(104, own, 'ok');
  for (let i = 0; i < tries; i++) {
    script.did(110 + i, order[1] ?? '', 'redis.set', null, { parent: waiting, line: 8 });
  }
  const release = script.invoke(200, order[0] ?? '', 'release');
  script.did(201, order[0] ?? '', 'redis.eval', 1, { parent: release });
  script.end(203, release, 'ok');
  script.end(240, waiting, 'ok');
  const last = script.invoke(300, order[1] ?? '', 'release');
  script.did(301, order[1] ?? '', 'redis.eval', 1, { parent: last });
  script.end(303, last, 'ok');
  return script;
}

describe('the lock cost checker', () => {
  it('starts counting when a second process arrives', () => {
    const { acquisitions, commands, handovers, dearest } = lockCost(handedOver(9).events, key, 2);
    assert.equal(acquisitions, 2);
    // There are 12 commands: two releases, one successful attempt and nine failed attempts. The average over two
    // acquisitions is 6.
    assert.equal(commands, 6);
    assert.deepEqual(handovers, [40e6]);
    assert.deepEqual([dearest?.acquire.invoke.process, dearest?.commands], ['B', 9]);
  });

  it('measures fairness by how evenly the contended acquisitions are distributed', () => {
    const script = new Script();
    const waiting = ['A', 'B', 'C'].map((process, i) => script.invoke(i, process, 'acquire'));
    script.end(10, waiting[0] ?? -1, 'ok');
    script.end(20, script.invoke(19, 'A', 'release'), 'ok');
    const again = script.invoke(21, 'A', 'acquire');
    script.end(30, again, 'ok');
    script.end(41, waiting[1] ?? -1, 'ok');
    script.end(50, waiting[2] ?? -1, 'ok');
    assert.equal(lockCost(script.events, key, 2).fairness, 1 / 3);
    assert.equal(lockCost(script.events, key, 1).fairness, 1 / 3);
    assert.equal(Number(lockCost(script.events, key, 4).fairness.toFixed(3)), Number((16 / (3 * 6)).toFixed(3)));
  });

  it('fails when clients send too many commands, and names the busiest client and its source line', () => {
    const result = checkPollingCost(handedOver(20).events, key, { most: 6, contended: 2 });
    assert.equal(result.outcome, 'violated');
    assert.equal(verdictName(result), 'polling');
    assert.equal(result.operations.length, 1);
    assert.deepEqual(result.line, { file: 'redis-lock/naive.ts', line: 8 });
    assert.deepEqual(result.figures, { commands: 11.5, handoverP50: 40e6, handoverP99: 40e6, fairness: 1 });
  });

  it('passes when waiters do not poll, and still reports the figures', () => {
    const result = checkPollingCost(handedOver(1).events, key, { most: 6, contended: 2 });
    assert.equal(result.outcome, 'holds');
    assert.equal(verdictName(result), 'no-polling');
    assert.equal(result.figures?.['commands'], 2);
  });

  it('is inconclusive when no client waited', () => {
    const script = new Script();
    script.acquire(0, 'A');
    assert.equal(checkPollingCost(script.events, key, { most: 6, contended: 2 }).outcome, 'unknown');
  });
});
