import assert from 'node:assert/strict';
import { orderStore } from '../../../../../src/course/workloads/locks/protected-store.ts';
import type { CheckResult } from '../../../../../src/engine/checkers/core/check-result.ts';
import { turnsAtOneServer } from '../../../../../src/engine/checkers/locks/fencing/lock-turns.ts';
import { checkWrites } from '../../../../../src/engine/checkers/locks/fencing/stale-writes.ts';
import { HistoryBuilder, lockKey } from '../../../../support/histories/history-builder.ts';
import { verdictName } from '../support/golden-messages.ts';

const check = (builder: HistoryBuilder): CheckResult =>
  checkWrites(builder.history().events, lockKey, { store: orderStore, turnsOf: turnsAtOneServer });

/** Event times in milliseconds for the base scenario of these tests. */
const times = { frozen: 300, over: 1120, second: 1150, newer: 1300, thawed: 1400, late: 1500 };

interface Late {
  /** The fencing tokens of A and B. Absent if the lock issues no tokens. */
  readonly fences?: readonly [a: number, b: number];
  /** The fencing token stored in the row after client A's write. Omit this field to make the store reject the write. */
  readonly leaves?: { readonly fence: number };
  /** Whether A sends anything to the store. */
  readonly sends?: boolean;
}

/** Client A's lease expires while it is frozen. Client B acquires the lock and writes, and then client A writes. */
function lateWriter({ fences, leaves, sends = true }: Late): HistoryBuilder {
  const builder = new HistoryBuilder('frozen-writer', 'mine', ['A', 'B']);
  const fence = (i: 0 | 1): { fence?: string } => (fences ? { fence: `${fences[i]}` } : {});
  builder.row('new', 0, 50, 'seen');
  builder.operation('A', 'acquire', [100, 121], { args: 1000, ...fence(0) });
  builder.state('a', 'A', 1000, 'set', 120);
  builder.fault('freeze', 'A', times.frozen, times.thawed);
  builder.state(null, null, undefined, 'expired', times.over);
  builder.operation('B', 'acquire', [310, times.second + 1], { args: 1000, ...fence(1) });
  builder.state('b', 'B', 1000, 'set', times.second);
  builder.operation('B', 'write', [times.newer - 10, times.newer + 5], { args: 'shipped by B', reply: true });
  builder.row('shipped by B', fences?.[1] ?? 0, times.newer);
  const write = builder.operation('A', 'write', [times.late - 10, times.late + 5], {
    args: 'packed by A',
    reply: leaves !== undefined,
  });
  if (sends) {
    const args = ['UPDATE orders SET status = $2 WHERE id = $1', 'order-42', 'packed by A'];
    const within = [times.late - 8, times.late + 3] as const;
    builder.operation('A', 'postgres.query', within, { parent: write, args, line: 21 });
  }
  if (leaves) builder.row('packed by A', leaves.fence, times.late);
  builder.row(leaves ? 'packed by A' : 'shipped by B', leaves?.fence ?? fences?.[1] ?? 0, times.late + 20, 'seen');
  builder.operation('A', 'release', [1600, 1601], { reply: false });
  builder.operation('B', 'release', [1700, 1701], { reply: true });
  builder.state(null, null, undefined, 'del', 1700.5);
  return builder;
}

describe('checkWrites', () => {
  /** A gets the lock at 1200 ms, just after an outage if `outageEnd` is given. Its write returns false. */
  function declines({ outageEnd, isStored }: { outageEnd?: number; isStored?: true }): string | undefined {
    const builder = new HistoryBuilder('break', 'mine', ['A']);
    if (outageEnd) builder.fault('cut', 'A>redis', 100, outageEnd);
    builder.operation('A', 'acquire', [90, 1202], { args: 600 });
    builder.state('a', 'A', 600, 'set', 1200);
    builder.operation('A', 'write', [1210, 1215], { args: 'packed by A', reply: false });
    if (isStored) builder.row('packed by A', 1, 1213);
    builder.operation('A', 'release', [1220, 1222]);
    return check(builder).name;
  }

  it('lets a holder decline to write if a fault delayed the request that got the lock', () => {
    assert.notEqual(declines({ outageEnd: 1198 }), 'held-and-wrote-nothing');
    assert.equal(declines({ outageEnd: 500 }), 'held-and-wrote-nothing');
    assert.equal(declines({}), 'held-and-wrote-nothing');
  });

  it('fails a client that denies a write that the store accepted', () => {
    assert.equal(declines({ isStored: true }), 'invalid-result');
  });

  it("fails when the store accepts a write after a later holder's write", () => {
    const result = check(lateWriter({ leaves: { fence: 0 } }));
    assert.equal(result.outcome, 'violated');
    assert.equal(verdictName(result), 'stale-write');
    assert.deepEqual(result.line, { file: 'redis-lock/mine.ts', line: 21 });
    assert.deepEqual(result.interval, { from: times.newer * 1e6, to: times.late * 1e6 });
  });

  it('fails when the fencing token is stored but not checked', () => {
    const result = check(lateWriter({ fences: [33, 34], leaves: { fence: 33 } }));
    assert.equal(result.outcome, 'violated');
    assert.equal(verdictName(result), 'stale-write');
  });

  it('fails when fencing tokens do not increase with each acquisition', () => {
    const result = check(lateWriter({ fences: [33, 33], leaves: { fence: 33 } }));
    assert.equal(result.outcome, 'violated');
    assert.equal(verdictName(result), 'stale-write');
  });

  it('passes when two clients believe they hold the lock and the store rejects the stale write', () => {
    const result = check(lateWriter({ fences: [33, 34] }));
    assert.equal(result.outcome, 'holds');
    assert.equal(verdictName(result), 'late-write-refused');
  });

  it('passes when the former holder detects that it lost the lock and skips its write', () => {
    const result = check(lateWriter({ sends: false }));
    assert.equal(verdictName(result), 'late-write-withheld');
  });

  it('fails when a client reports a write that the store never accepted', () => {
    const builder = new HistoryBuilder('one-at-a-time', 'mine', ['A']);
    builder.acquire('A', 100, 120, 'a', 1500);
    const op = builder.operation('A', 'write', [200, 210], { args: 'packed by A', reply: true });
    const result = check(builder);
    assert.equal(result.outcome, 'violated');
    assert.equal(verdictName(result), 'false-success');
    assert.deepEqual(result.operations, [op]);
  });

  it('fails when a holder does not write', () => {
    const builder = new HistoryBuilder('one-at-a-time', 'mine', ['A']);
    builder.acquire('A', 100, 120, 'a', 1500);
    builder.operation('A', 'write', [200, 210], { args: 'packed by A', reply: false });
    assert.equal(verdictName(check(builder)), 'held-and-wrote-nothing');
    // Client A releases the lock successfully right afterward, so it must have held the lock during the write.
    builder.release('A', 220, 'redis.eval', 1, 'a');
  });

  it('fails when a holder loses its lease just because it is slow', () => {
    const late = lateWriter({ fences: [33, 34] }).history().events;
    const options = { store: orderStore, turnsOf: turnsAtOneServer };
    assert.equal(checkWrites(late, lockKey, { ...options, slow: 'B' }).outcome, 'holds');
    const result = checkWrites(late, lockKey, { ...options, slow: 'A' });
    assert.equal(result.outcome, 'violated');
    assert.equal(verdictName(result), 'lost-while-working');
  });

  it('lets a holder skip its write when its link is cut or its lease is about to expire', () => {
    const cut = new HistoryBuilder('cut-off', 'mine', ['A']);
    cut.acquire('A', 100, 120, 'a', 1500);
    cut.fault('cut', 'A>redis', 150);
    cut.operation('A', 'write', [200, 210], { args: 'packed by A', reply: false });
    const late = new HistoryBuilder('cut-off', 'mine', ['A']);
    late.acquire('A', 100, 120, 'a', 1500);
    late.operation('A', 'write', [1590, 1600], { args: 'packed by A', reply: false });
    for (const builder of [cut, late]) assert.equal(check(builder).outcome, 'unknown');
  });

  it("uses the store's write order, not the time of lease expiration", () => {
    const builder = new HistoryBuilder('one-at-a-time', 'mine', ['A', 'B']);
    builder.acquire('A', 100, 120, 'a', 500);
    builder.state(null, null, undefined, 'expired', 622);
    builder.acquire('B', 110, 650, 'b', 500);
    // Client A writes after its lease expires. No update is lost, because no other client has written yet.
    builder.operation('A', 'write', [700, 710], { args: 'packed by A', reply: true });
    builder.row('packed by A', 0, 705);
    builder.operation('B', 'write', [800, 810], { args: 'shipped by B', reply: true });
    builder.row('shipped by B', 0, 805);
    const result = check(builder);
    assert.equal(result.outcome, 'holds');
    assert.equal(verdictName(result), 'no-late-write');
  });

  it('does not count a token-only update as a write', () => {
    const builder = lateWriter({ fences: [33, 34] });
    builder.row('shipped by B', 35, 1900);
    assert.equal(check(builder).outcome, 'holds');
  });
});
