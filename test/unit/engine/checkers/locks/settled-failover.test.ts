import assert from 'node:assert/strict';
import { orderStore } from '../../../../../src/course/workloads/locks/protected-store.ts';
import { turnsAtOneServer } from '../../../../../src/engine/checkers/locks/fencing/lock-turns.ts';
import { checkWrites } from '../../../../../src/engine/checkers/locks/fencing/stale-writes.ts';
import { withSettledFailover } from '../../../../../src/engine/checkers/locks/model/settled-failover.ts';
import { HistoryBuilder, lockKey } from '../../../../support/histories/history-builder.ts';

/** A holds the lock during a failover until `released`. B acquires it at 2000 ms, and its write is rejected. */
function isBlamed(released: number | undefined): boolean {
  const builder = new HistoryBuilder('break', 'mine', ['A', 'B']);
  builder.acquire('A', 100, 110, 'a', 600);
  builder.fault('promote', 'replica', 200, 9000);
  if (released) builder.operation('A', 'release', [released, released + 1], { reply: false });
  builder.acquire('B', 1990, 2000, 'b', 600);
  builder.operation('B', 'write', [2010, 2015], { args: 'shipped by B', reply: false });
  builder.release('B', 2020, 'redis.eval', 1, 'b');
  const events = withSettledFailover(builder.history().events, lockKey, 'replica');
  return checkWrites(events, lockKey, { store: orderStore, turnsOf: turnsAtOneServer }).outcome === 'violated';
}

describe('withSettledFailover', () => {
  it("excuses a rejected write only until the old primary's holders have finished", () => {
    assert.deepEqual([isBlamed(1000), isBlamed(2500), isBlamed(undefined)], [true, false, false]);
  });
});
