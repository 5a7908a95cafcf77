import assert from 'node:assert/strict';
import { checkStoppedAfterLoss } from '../../../../../src/engine/checkers/locks/stopped-after-loss.ts';
import { HistoryBuilder, lockKey } from '../../../../support/histories/history-builder.ts';

/** A's 600 ms lease expires at 710 ms during an outage, and its work ends at `end`. */
function verdict(end: number, more: (builder: HistoryBuilder) => void = () => {}, start = 120): string | undefined {
  const builder = new HistoryBuilder('break', 'mine', ['A']);
  builder.acquire('A', 100, 110, 'a', 600);
  builder.fault('cut', 'A>redis', 115);
  builder.state(null, null, undefined, 'expired', 711);
  builder.operation('A', 'work', [start, end], { args: 5000, reply: false });
  more(builder);
  return checkStoppedAfterLoss(builder.history().events, lockKey)?.name;
}

describe('checkStoppedAfterLoss', () => {
  it('allows half a lease after the expiration, even if the server stays unreachable', () => {
    assert.deepEqual([verdict(1010), verdict(1200)], [undefined, 'worked-without-lock']);
  });

  it('counts from the end of a pause', () => {
    const freeze = (builder: HistoryBuilder): void => builder.fault('freeze', 'A', 200, 1500);
    assert.deepEqual([verdict(1800, freeze), verdict(2000, freeze)], [undefined, 'worked-without-lock']);
  });

  it('accepts late work only if it is refused at once', () => {
    assert.deepEqual(
      [verdict(2005, () => {}, 2000), verdict(2200, () => {}, 2000)],
      [undefined, 'worked-without-lock'],
    );
  });

  it("does not count the work of the client's next turn", () => {
    const nextTurn = (builder: HistoryBuilder): void => {
      builder.acquire('A', 1500, 1510, 'b', 600);
      builder.work('A', 1520, 1900);
    };
    assert.equal(verdict(720, nextTurn), undefined);
  });
});
