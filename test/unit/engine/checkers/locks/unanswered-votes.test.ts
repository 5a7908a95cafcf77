import assert from 'node:assert/strict';
import { checkUnansweredVotes } from '../../../../../src/engine/checkers/locks/quorum/unanswered-votes.ts';
import { HistoryBuilder, lockKey } from '../../../../support/histories/history-builder.ts';

interface Attempt {
  /** How the slow master's vote ends, and when. */
  readonly end?: readonly [cause: string, at: number];
  readonly outcome?: readonly [type: 'ok' | 'fail', at: number];
  readonly isSevered?: boolean;
}

/** Both masters vote for A, which withdraws its vote from m1 at 220 ms. m2's response arrives at 500 ms. */
function verdict({ end = ['expired', 2500], outcome = ['fail', 230], isSevered }: Attempt): string | undefined {
  const builder = new HistoryBuilder('break', 'mine', ['A'], ['m1', 'm2']);
  builder.fault('hold', 'A>m2', 100, 500);
  if (isSevered) builder.fault('sever', 'A>m2', 499, 499);
  builder.operation('A', 'acquire', [100, outcome[1]], { type: outcome[0], args: 2400 });
  for (const master of ['m1', 'm2']) builder.state('a', 'A', 2400, 'set', 102, master);
  builder.state(null, null, undefined, 'del', 220, 'm1');
  builder.state(null, null, undefined, end[0], end[1], 'm2');
  return checkUnansweredVotes(builder.history().events, lockKey, ['m1', 'm2'])?.name;
}

describe('checkUnansweredVotes', () => {
  it('fails a client that leaves a vote to expire, whether it refuses or tries again', () => {
    assert.equal(verdict({}), 'votes-left-by-refusal');
    assert.equal(verdict({ outcome: ['ok', 2600] }), 'votes-left-by-refusal');
  });

  it('accepts a vote that is withdrawn late, expires soon or may be part of a quorum', () => {
    assert.equal(verdict({ end: ['del', 900] }), undefined);
    assert.equal(verdict({ end: ['expired', 700] }), undefined);
    assert.equal(verdict({ outcome: ['ok', 510] }), undefined);
  });

  it('excuses a withdrawal that a dropped connection may have stopped', () => {
    assert.equal(verdict({ isSevered: true }), undefined);
  });
});
