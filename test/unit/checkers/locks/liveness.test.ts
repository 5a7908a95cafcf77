import assert from 'node:assert/strict';
import { checkLiveness } from '../../../../src/checkers/locks/waiting/liveness.ts';
import { HistoryBuilder, lockKey } from '../../../support/history-builder.ts';

describe('a wait in vain', () => {
  /** A has asked for a lease of 600 ms, and Redis says after four seconds that so much is left. */
  function causeWith(left: number): string {
    const tape = new HistoryBuilder('search', 'mine', ['A', 'B']);
    tape.operation('A', 'acquire', [100, 110], { args: 600 });
    const waiting = tape.operation('B', 'acquire', [120, 130], { args: 600 });
    tape.state('token-A', 'A', left, 'seen', 4000);
    const events = tape.history().events.filter((event) => !(event.type === 'ok' && event.op === waiting));
    return checkLiveness(events, lockKey, 3000)?.cause?.en ?? '';
  }

  it('tells a lease that is too long from one that is renewed', () => {
    assert.match(causeWith(296_000), /600 ms was asked for/);
    assert.match(causeWith(500), /again and again/);
  });
});
