import assert from 'node:assert/strict';
import { resolve } from 'node:path';
import { blamedLineOf } from '../../../src/host/editor/blamed-line.ts';
import { afterEdit } from '../../../src/host/editor/line-tracking.ts';
import { outputOf, testOutcome } from '../../../src/host/test-explorer/test-outcome.ts';
import type { RunHeader, Verdict } from '../../../src/protocol/history.ts';
import { text } from '../../../src/protocol/text.ts';

const file = resolve('/work/distributed-lab/redis-lock.ts');
const header = { run: 'r', client: 'mine' } as RunHeader;
const violated: Verdict = {
  type: 'verdict',
  index: 9,
  time: 9,
  outcome: 'violated',
  expected: false,
  sentence: text('B and C both held lock:order-42 for 386 ms.', 'B 和 C 同时持有 lock:order-42，长达 386 ms。'),
  cause: text(
    "A's DEL at 2.01 s removed B's lock. A's own lease had expired 498 ms earlier, while A was frozen.",
    'A 在 2.01 s 执行的 DEL 删掉了 B 的锁：A 自己的租约早在 498 ms 前就已到期（当时 A 正处于冻结状态）。',
  ),
  operations: [3, 5, 7],
  places: [
    { op: 3, process: 'B', line: { file, line: 5 } },
    { op: 5, process: 'A', line: { file, line: 10 } },
    { op: 7, process: 'C', line: { file, line: 5 } },
  ],
  guilty: 5,
  line: { file, line: 10 },
};
const threw: Verdict = {
  type: 'verdict',
  index: 1,
  time: 1,
  outcome: 'aborted',
  reason: 'threw',
  expected: false,
  sentence: text(
    "A's acquire threw at redis-lock.ts:5: Connection is closed.",
    'A 的 acquire 抛出了异常（redis-lock.ts:5）：Connection is closed.',
  ),
  cause: text('Expect that.', '请考虑到这一点。'),
  operations: [],
  line: { file, line: 5 },
};

describe('the line that a verdict blames', () => {
  it('is the guilty one, with the others as what is related, and a few words for its end', () => {
    const mark = blamedLineOf(header, violated);
    assert.deepEqual(mark?.line, { file, line: 10 });
    assert.equal(mark?.short.en, "A's DEL removed B's lock");
    assert.equal(mark?.short['zh-cn'], 'A 执行的 DEL 删掉了 B 的锁');
    assert.equal(mark?.message.en, `${violated.sentence.en}\n${violated.cause?.en}`);
    assert.deepEqual(
      mark?.related.map(({ process, line }) => `${process}:${line.line}`),
      ['B:5', 'C:5'],
    );
  });

  it('is that of an error, told without the place in which it stands', () => {
    const mark = blamedLineOf(header, threw);
    assert.equal(mark?.line.line, 5);
    assert.equal(mark?.short.en, "A's acquire threw: Connection is closed");
    assert.equal(mark?.short['zh-cn'], 'A 的 acquire 抛出了异常：Connection is closed');
  });

  it('is the last of the operations that prove it where nobody is to blame', () => {
    const { line: _, guilty: __, ...unblamed } = violated;
    const mark = blamedLineOf(header, unblamed);
    assert.deepEqual(mark?.line, { file, line: 5 });
    assert.deepEqual(
      mark?.related.map(({ process }) => process),
      ['B', 'A'],
    );
  });

  it('is none of ours, none of what held or is not proven, and none where it is not known', () => {
    const none: [RunHeader, Verdict][] = [
      [{ ...header, client: 'naive' }, violated],
      [header, { ...violated, outcome: 'holds' }],
      [header, { ...violated, outcome: 'unknown' }],
      [header, { ...violated, line: { file: 'redis-lock/naive.ts', line: 3 } }],
      [header, { ...threw, line: undefined }],
    ];
    assert.deepEqual(
      none.map(([run, verdict]) => blamedLineOf(run, verdict)),
      none.map(() => undefined),
    );
  });

  it('is told in no more than a line, however long the error', () => {
    const long = text(`A's code threw: ${'x '.repeat(400)}`, 'A 的代码抛出了异常');
    assert.ok((blamedLineOf(header, { ...threw, sentence: long })?.short.en.length ?? 999) <= 90);
  });
});

describe('a line under an edit', () => {
  const edit = { from: 4, to: 4, lines: 1, above: false, below: false };

  it('stays where it is when the edit is behind it', () => {
    assert.equal(afterEdit(3, edit), 3);
    assert.equal(afterEdit(3, { ...edit, lines: 7 }), 3);
    assert.equal(afterEdit(4, { ...edit, lines: 2, below: true }), 4);
  });

  it('moves with what is put in or taken out before it', () => {
    assert.equal(afterEdit(9, { ...edit, lines: 3 }), 11);
    assert.equal(afterEdit(9, { ...edit, from: 4, to: 6 }), 7);
    assert.equal(afterEdit(4, { ...edit, lines: 2, above: true }), 5);
    assert.equal(afterEdit(6, { ...edit, from: 4, to: 6, above: true }), 4);
  });

  it('is lost when it is edited itself', () => {
    assert.equal(afterEdit(4, edit), undefined);
    assert.equal(afterEdit(5, { ...edit, from: 4, to: 6, above: true }), undefined);
  });
});

describe('a verdict in the Test Explorer', () => {
  it('is a pass, a failure with its line, an error, or nothing when the run was stopped', () => {
    const state = (change: Partial<Verdict>): string => testOutcome({ ...violated, ...change }).state;
    assert.equal(state({ outcome: 'holds' }), 'passed');
    assert.equal(state({}), 'failed');
    assert.equal(state({ outcome: 'unknown' }), 'errored');
    assert.equal(testOutcome(threw).state, 'errored');
    assert.equal(state({ outcome: 'aborted', reason: 'cancelled' }), 'skipped');
    assert.deepEqual(testOutcome(violated).line, { file, line: 10 });
    assert.equal(testOutcome({ ...violated, line: { file: 'redis-lock/naive.ts', line: 3 } }).line, undefined);
  });

  it('comes with what the clients have written', () => {
    const output = outputOf(
      '2 The wrong release',
      [{ type: 'log', index: 1, time: 1, of: 'A', text: 'hello' }],
      testOutcome(threw),
      'en',
    );
    assert.equal(output, `2 The wrong release\r\n  A: hello\r\n${threw.sentence.en}\r\n${threw.cause?.en}\r\n`);
  });
});
