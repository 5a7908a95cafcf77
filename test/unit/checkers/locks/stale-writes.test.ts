import assert from 'node:assert/strict';
import type { CheckResult } from '../../../../src/checkers/core/check-result.ts';
import { turnsAtOneServer } from '../../../../src/checkers/locks/fencing/lock-turns.ts';
import { checkWrites } from '../../../../src/checkers/locks/fencing/stale-writes.ts';
import { orderStore } from '../../../../src/workloads/locks/protected-store.ts';
import { HistoryBuilder, lockKey } from '../../../support/history-builder.ts';
import { verdictName } from '../support/golden-messages.ts';

const check = (tape: HistoryBuilder): CheckResult =>
  checkWrites(tape.history().events, lockKey, { store: orderStore, turnsOf: turnsAtOneServer });

/** What happens at what time, ms, in the scene that all of these are variants of. */
const times = { frozen: 300, over: 1120, second: 1150, newer: 1300, thawed: 1400, late: 1500 };

interface Late {
  /** The tokens of A and B; absent: the lock has none. */
  readonly fences?: readonly [a: number, b: number];
  /** What A's write leaves in the row; absent: the store refuses it. */
  readonly leaves?: { readonly fence: number };
  /** Whether A sends anything to the store. */
  readonly sends?: boolean;
}

/** A's lock runs out while A is frozen, B locks and writes; then A writes. */
function lateWriter({ fences, leaves, sends = true }: Late): HistoryBuilder {
  const tape = new HistoryBuilder('frozen-writer', 'mine', ['A', 'B']);
  const fence = (i: 0 | 1): { fence?: string } => (fences ? { fence: `${fences[i]}` } : {});
  tape.row('new', 0, 50, 'seen');
  tape.operation('A', 'acquire', [100, 121], { args: 1000, ...fence(0) });
  tape.state('a', 'A', 1000, 'set', 120);
  tape.fault('freeze', 'A', times.frozen, times.thawed);
  tape.state(null, null, undefined, 'expired', times.over);
  tape.operation('B', 'acquire', [310, times.second + 1], { args: 1000, ...fence(1) });
  tape.state('b', 'B', 1000, 'set', times.second);
  tape.operation('B', 'write', [times.newer - 10, times.newer + 5], { args: 'shipped by B', reply: true });
  tape.row('shipped by B', fences?.[1] ?? 0, times.newer);
  const write = tape.operation('A', 'write', [times.late - 10, times.late + 5], {
    args: 'packed by A',
    reply: leaves !== undefined,
  });
  if (sends) {
    const args = ['UPDATE orders SET status = $2 WHERE id = $1', 'order-42', 'packed by A'];
    const within = [times.late - 8, times.late + 3] as const;
    tape.operation('A', 'postgres.query', within, { parent: write, args, line: 21 });
  }
  if (leaves) tape.row('packed by A', leaves.fence, times.late);
  tape.row(leaves ? 'packed by A' : 'shipped by B', leaves?.fence ?? fences?.[1] ?? 0, times.late + 20, 'seen');
  tape.operation('A', 'release', [1600, 1601], { reply: false });
  tape.operation('B', 'release', [1700, 1701], { reply: true });
  tape.state(null, null, undefined, 'del', 1700.5);
  return tape;
}

describe('what was written under a lock', () => {
  it('is damaged by a write that the store takes after one of a later turn', () => {
    const result = check(lateWriter({ leaves: { fence: 0 } }));
    assert.equal(result.outcome, 'violated');
    assert.equal(verdictName(result), 'stale-write');
    assert.deepEqual(result.line, { file: 'redis-lock/mine.ts', line: 21 });
    assert.deepEqual(result.interval, { from: times.newer * 1e6, to: times.late * 1e6 });
  });

  it('is damaged by a token that is written and not compared', () => {
    const result = check(lateWriter({ fences: [33, 34], leaves: { fence: 33 } }));
    assert.equal(result.outcome, 'violated');
    assert.equal(verdictName(result), 'stale-write');
  });

  it('is damaged by tokens that do not grow with the lock', () => {
    const result = check(lateWriter({ fences: [33, 33], leaves: { fence: 33 } }));
    assert.equal(result.outcome, 'violated');
    assert.equal(verdictName(result), 'stale-write');
  });

  it('is safe when two believe that they have the lock and the store refuses the late one', () => {
    const result = check(lateWriter({ fences: [33, 34] }));
    assert.equal(result.outcome, 'holds');
    assert.equal(verdictName(result), 'late-write-refused');
  });

  it('is safe when the late one knows that it is late', () => {
    const result = check(lateWriter({ sends: false }));
    assert.equal(verdictName(result), 'late-write-withheld');
  });

  it('is not what a client says it is', () => {
    const tape = new HistoryBuilder('one-at-a-time', 'mine', ['A']);
    tape.acquire('A', 100, 120, 'a', 1500);
    const op = tape.operation('A', 'write', [200, 210], { args: 'packed by A', reply: true });
    const result = check(tape);
    assert.equal(result.outcome, 'violated');
    assert.equal(verdictName(result), 'false-success');
    assert.deepEqual(result.operations, [op]);
  });

  it('is lost when a holder does not write', () => {
    const tape = new HistoryBuilder('one-at-a-time', 'mine', ['A']);
    tape.acquire('A', 100, 120, 'a', 1500);
    tape.operation('A', 'write', [200, 210], { args: 'packed by A', reply: false });
    assert.equal(verdictName(check(tape)), 'held-and-wrote-nothing');
    // Given back at once: the turn lasted for as long as the holder wanted it.
    tape.release('A', 220, 'redis.eval', 1, 'a');
  });

  it('is lost when the holder was only slow, and its lock ran out', () => {
    const late = lateWriter({ fences: [33, 34] }).history().events;
    const options = { store: orderStore, turnsOf: turnsAtOneServer };
    assert.equal(checkWrites(late, lockKey, { ...options, slow: 'B' }).outcome, 'holds');
    const result = checkWrites(late, lockKey, { ...options, slow: 'A' });
    assert.equal(result.outcome, 'violated');
    assert.equal(verdictName(result), 'lost-while-working');
  });

  it('may be left out by a holder whose way to the lock was cut, or whose lease is nearly over', () => {
    const cut = new HistoryBuilder('cut-off', 'mine', ['A']);
    cut.acquire('A', 100, 120, 'a', 1500);
    cut.fault('cut', 'A>redis', 150);
    cut.operation('A', 'write', [200, 210], { args: 'packed by A', reply: false });
    const late = new HistoryBuilder('cut-off', 'mine', ['A']);
    late.acquire('A', 100, 120, 'a', 1500);
    late.operation('A', 'write', [1590, 1600], { args: 'packed by A', reply: false });
    for (const tape of [cut, late]) assert.equal(check(tape).outcome, 'unknown');
  });

  it('is judged by the order of the store, not by when a lease ended', () => {
    const tape = new HistoryBuilder('one-at-a-time', 'mine', ['A', 'B']);
    tape.acquire('A', 100, 120, 'a', 500);
    tape.state(null, null, undefined, 'expired', 622);
    tape.acquire('B', 110, 650, 'b', 500);
    // A is late, but nobody has written since: nothing is lost.
    tape.operation('A', 'write', [700, 710], { args: 'packed by A', reply: true });
    tape.row('packed by A', 0, 705);
    tape.operation('B', 'write', [800, 810], { args: 'shipped by B', reply: true });
    tape.row('shipped by B', 0, 805);
    const result = check(tape);
    assert.equal(result.outcome, 'holds');
    assert.equal(verdictName(result), 'no-late-write');
  });

  it('takes a token that is put into the row for no write', () => {
    const tape = lateWriter({ fences: [33, 34] });
    tape.row('shipped by B', 35, 1900);
    assert.equal(check(tape).outcome, 'holds');
  });
});
