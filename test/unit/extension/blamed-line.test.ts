import assert from 'node:assert/strict';
import { resolve } from 'node:path';
import type { RunHeader, Verdict } from '../../../src/common/protocol/history.ts';
import { text } from '../../../src/common/text/text.ts';
import { blamedLineOf, reasonRow } from '../../../src/extension/editor/blamed-line.ts';
import { afterEdit } from '../../../src/extension/editor/line-tracking.ts';
import { outputOf, testOutcome } from '../../../src/extension/test-explorer/test-outcome.ts';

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
    "A's acquire threw an error at redis-lock.ts:5: Connection is closed.",
    'A 的 acquire 抛出了异常（redis-lock.ts:5）：Connection is closed.',
  ),
  cause: text('Handle that error.', '请处理这个错误。'),
  operations: [],
  line: { file, line: 5 },
};

describe('the line that a verdict blames', () => {
  it("is the offending operation's line, with related lines and a short inline label", () => {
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

  it('is labeled with the anomaly when a time follows its name', () => {
    const cause = text('Lost update: at 1.2 s, the refund overwrote the balance.', '丢失更新：退款覆盖了余额。');
    assert.deepEqual(blamedLineOf(header, { ...violated, cause })?.short, text('Lost update', '丢失更新'));
  });

  it('is the line that threw, with the location omitted from the label', () => {
    const mark = blamedLineOf(header, threw);
    assert.equal(mark?.line.line, 5);
    assert.equal(mark?.short.en, "A's acquire threw an error: Connection is closed");
    assert.equal(mark?.short['zh-cn'], 'A 的 acquire 抛出了异常：Connection is closed');
  });

  it("omits an exception's package from the label", () => {
    const sentence = text('A threw java.sql.SQLException: closed', 'A 抛出了 java.sql.SQLException');
    assert.deepEqual(
      blamedLineOf(header, { ...threw, sentence }).short,
      text('A threw SQLException: closed', 'A 抛出了 SQLException'),
    );
  });

  it('falls back to the last operation in the evidence when none is blamed', () => {
    const { line: _, guilty: __, ...unblamed } = violated;
    const mark = blamedLineOf(header, unblamed);
    assert.deepEqual(mark?.line, { file, line: 5 });
    assert.deepEqual(
      mark?.related.map(({ process }) => process),
      ['B', 'A'],
    );
  });

  it('is absent for built-in code, passed or inconclusive runs, and unknown locations', () => {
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

  it('has a label that fits in one row, however long the error is', () => {
    const long = text(`A's code threw an error: ${'x '.repeat(400)}`, 'A 的代码抛出了异常');
    const row = reasonRow(blamedLineOf(header, { ...threw, sentence: long }).short.en);
    assert.equal(row, `A's code threw an error: ${'x '.repeat(21)}…`);
  });

  it('has a label that is whole, or ends after a clause if one is long enough', () => {
    for (const [reason, row = reason] of [
      ['锁'.repeat(34)],
      ['锁'.repeat(35), `${'锁'.repeat(33)} …`],
      [
        "A's write carried no fencing token, so the store could not reject the write",
        "A's write carried no fencing token …",
      ],
      [
        'A 在租约过期之后的写入没有携带防护令牌，所以存储无法拒绝这次过期的写入',
        'A 在租约过期之后的写入没有携带防护令牌 …',
      ],
      [
        "On Postgres, A's withdrawal was refused although the total balance covered it",
        "On Postgres, A's withdrawal was refused although the total balance …",
      ],
    ])
      assert.equal(reasonRow(reason), row);
  });

  it("is labeled with the name of a service's invariant", () => {
    const finding = { invariant: 'a charged order is paid' };
    const label = (more) =>
      blamedLineOf(header, {
        ...violated,
        name: 'invariant-violated',
        cause: undefined,
        finding: { ...finding, ...more },
      }).short;
    assert.deepEqual(label({}), text('Violated: "a charged order is paid"', '违反了“a charged order is paid”'));
    assert.equal(label({ proposed: true }).en, 'To review: "a charged order is paid"');
  });
});

describe('a marked line after an edit', () => {
  const edit = { from: 4, to: 4, lines: 1, above: false, below: false };

  it('stays in place when the edit is below it', () => {
    assert.equal(afterEdit(3, edit), 3);
    assert.equal(afterEdit(3, { ...edit, lines: 7 }), 3);
    assert.equal(afterEdit(4, { ...edit, lines: 2, below: true }), 4);
  });

  it('moves when lines are inserted or deleted above it', () => {
    assert.equal(afterEdit(9, { ...edit, lines: 3 }), 11);
    assert.equal(afterEdit(9, { ...edit, from: 4, to: 6 }), 7);
    assert.equal(afterEdit(4, { ...edit, lines: 2, above: true }), 5);
    assert.equal(afterEdit(6, { ...edit, from: 4, to: 6, above: true }), 4);
  });

  it('loses its mark when the line itself is edited', () => {
    assert.equal(afterEdit(4, edit), undefined);
    assert.equal(afterEdit(5, { ...edit, from: 4, to: 6, above: true }), undefined);
  });
});

describe('a verdict in the Test Explorer', () => {
  it('maps to passed, failed with a line, or errored if it is undecided', () => {
    const state = (change: Partial<Verdict>): string => testOutcome({ ...violated, ...change }).state;
    assert.equal(state({ outcome: 'holds' }), 'passed');
    assert.equal(state({}), 'failed');
    assert.equal(state({ outcome: 'unknown' }), 'errored');
    assert.equal(testOutcome(threw).state, 'failed');
    assert.equal(state({ outcome: 'aborted', reason: 'cancelled' }), 'errored');
    assert.match(testOutcome({ ...violated, outcome: 'unknown' }).message.en, /^Undecided · /);
    assert.deepEqual(testOutcome(violated).line, { file, line: 10 });
    assert.equal(testOutcome({ ...violated, line: { file: 'redis-lock/naive.ts', line: 3 } }).line, undefined);
  });

  it("includes the clients' output", () => {
    const output = outputOf(
      '2 Lock holder crash',
      [{ type: 'log', index: 1, time: 1, of: 'A', text: 'hello' }],
      testOutcome(threw),
      'en',
    );
    assert.equal(output, `2 Lock holder crash\r\n  A: hello\r\n${threw.sentence.en}\r\n${threw.cause?.en}\r\n`);
  });
});
