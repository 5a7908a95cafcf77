import assert from 'node:assert/strict';
import { checkLiveness } from '../../../../../src/engine/checkers/locks/waiting/liveness.ts';
import { HistoryBuilder, lockKey } from '../../../../support/histories/history-builder.ts';

describe('checkLiveness', () => {
  /**
   * Returns the cause that the checker reports for a lock that outlives its lease. Client A requests a 600 ms lease.
   * Four seconds into the run, the key still has a TTL of `left` milliseconds.
   */
  function causeWith(left: number): string {
    const builder = new HistoryBuilder('search', 'mine', ['A', 'B']);
    builder.operation('A', 'acquire', [100, 110], { args: 600 });
    const waiting = builder.operation('B', 'acquire', [120, 130], { args: 600 });
    builder.state('token-A', 'A', left, 'seen', 4000);
    const events = builder.history().events.filter((event) => !(event.type === 'ok' && event.op === waiting));
    return checkLiveness(events, lockKey, 3000)?.cause?.en ?? '';
  }

  it('distinguishes an overlong lease from a lease that keeps being renewed', () => {
    assert.match(causeWith(296_000), /requested lease was only 600 ms/);
    assert.match(causeWith(500), /keeps being renewed/);
  });
});
