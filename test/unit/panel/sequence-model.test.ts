import assert from 'node:assert/strict';
import { describe, it } from 'mocha';
import type { HistoryEvent } from '../../../src/common/protocol/history.ts';
import { type Language, text } from '../../../src/common/text/text.ts';
import { labs } from '../../../src/labs/index.ts';
import { whatHappened } from '../../../webview/descriptions/event-text.ts';
import { withMoney } from '../../../webview/model/money.ts';
import { RunModel } from '../../../webview/model/run-model.ts';
import { statusOf } from '../../../webview/sequence/model/outcomes.ts';
import { RunIndex } from '../../../webview/sequence/model/run-index.ts';
import { sequenceOf } from '../../../webview/sequence/model/sequence.ts';
import { essential } from '../../../webview/sequence/model/sequence-types.ts';
import { stringsOf } from '../../../webview/strings/strings.ts';
import { recorded } from '../../support/histories/read-recording.ts';

function modelOf(name: string, edit = (event: HistoryEvent): HistoryEvent => event): RunModel {
  const { header, events } = recorded(name);
  const annotations = labs.find(({ id }) => id === header.lab)?.meanings;
  return new RunModel(
    header,
    events.map((event) => withMoney(edit(event), annotations?.money)),
    annotations,
  );
}

function rowsText(model: RunModel, language: Language = 'en'): string {
  const lines = sequenceOf(model).rows.map(
    ({ label, reply, changes, count }) =>
      [label, reply, ...changes.map((change) => change.text)].flatMap((part) => part?.[language] ?? []).join(' | ') +
      (count > 1 ? ` ×${count}` : ''),
  );
  return lines.join('\n');
}

describe('the sequence diagram model', () => {
  it('shows what a cache entry holds, and does not describe it as a lock', () => {
    assert.match(rowsText(modelOf('cache-consistency/naive/delete-first')), /^SET price:book 20$/m);
    const rows = rowsText(modelOf('cache-consistency/solution/refill-after-relay'));
    assert.match(rows, /SET price:book lease token NX.*EVAL price:book \| 0, nothing stored/s);
    assert.doesNotMatch(rows, /lock|release/);
  });

  it('does not call a confirmation a publish', () => {
    const rows = rowsText(modelOf('local-message-table/resending/broker-loses-data'));
    assert.deepEqual(rows.match(/^(publish|add to).*order-2$/gm), ['publish order-2', 'add to confirmations: order-2']);
  });

  it('merges a call with its commit, but gives a late commit its own row', () => {
    const rows = rowsText(modelOf('saga/compensating/late-step'));
    assert.match(rows, /^open order-1 \| \+ order-1: pending$/m);
    assert.match(
      rows,
      /timed out after 600 ms.*pending → rejected.*charge order-1 takes effect \| ann: balance 100.00 → 75.00/s,
    );
  });

  it('gives a column only to databases that are shared or coordinated', () => {
    const servers = (name: string): string[] =>
      sequenceOf(modelOf(name)).participants.flatMap(({ id, isServer }) => (isServer ? id : []));
    assert.deepEqual(servers('saga/naive/late-step'), []);
    assert.deepEqual(servers('xa/naive/all-or-none'), ['orders', 'accounts']);
    assert.deepEqual(servers('idempotency/naive/double-click'), ['accounts', 'redis']);
    assert.deepEqual(servers('cap-compared/naive/same-question'), ['zookeeper', 'consul', 'eureka']);
  });

  for (const [what, name, pattern] of [
    ['a lock wait', 'two-phase-commit/naive/in-doubt', /waits for stock\/book \(locked by a prepared/],
    [
      'which request is paused',
      'rocketmq/naive/slow-transaction',
      /order-1 request paused for \d+ ms after.*order-1 request resumes/s,
    ],
    ['a pause that never ends as a hang', 'xa/naive/coordinator-hangs', /^order-1 request hangs after XA PREPARE$/m],
    ['which server stored a change', 'cap-compared/naive/same-question', /payments on eureka-1: 10\.0\.0\.1/],
    [
      'an unlock script',
      'locks-and-transactions/unlock-first/lost-update',
      /^release lock:book \| lock:book: removed$/m,
    ],
    [
      'an unlock that came too late',
      'locks-and-transactions/commit-first/lost-lock',
      /^release lock:book \| not held$/m,
    ],
    ['other scripts by their command', 'idempotency/redis/lost-answer', /^EVAL idempotency:key-1 \| .*201/m],
    ['a Consul read mode', 'cap-consul/naive/cut-leader', /read payments \(stale mode\)/],
    [
      'the amount in a stored response',
      'idempotency/reference/lost-answer',
      /SELECT idempotency_key \| .* amount 25\.00/,
    ],
    ['a lost response', 'best-effort-notification/reference/lost-reply', /response lost.*ignored as duplicate/s],
    ['retries as one row', 'best-effort-notification/reference/down-for-long', /notify .* cannot connect ×\d/],
    ['a status check', 'rocketmq/reference/check-back', /half message order-2.*status check order-2.*deliver order-2/s],
    ['a redelivery', 'local-message-table/reference/sent-twice', /deliver order-1 again.*acknowledge order-1/s],
    [
      'a write outside its transaction',
      'idempotency/wrong/charges-outside-the-transaction/lost-answer',
      /UPDATE account \(outside the transaction\) \| ann/,
    ],
  ] as const) {
    it(`shows ${what}`, () => assert.match(rowsText(modelOf(name)), pattern));
  }

  it('highlights the statement that handled a call from one of the lab’s own services', () => {
    const { rows } = sequenceOf(modelOf('reliable-message/table/dies-after-committing'));
    const check = rows.find(({ kind, label }) => kind === 'message' && /check/.test(label.en));
    assert.equal(check.line.file, 'reliable-message/table.ts');
  });

  it('does not attribute a result to a command that was sent after it', () => {
    const { rows } = sequenceOf(modelOf('cap/solution/cut-follower'));
    const lineOf = (pattern: RegExp): number => rows.find(({ label }) => pattern.test(label.en)).line.line;
    assert.equal(lineOf(/returns “unknown”/), lineOf(/^set services/));
  });

  it('marks the leaders of a cluster from the first row, including both during a split brain', () => {
    const { rows } = sequenceOf(modelOf('cap/sync/deposed-leader'));
    const elections = rows.filter(({ label, priority }) => label.en === 'is the leader' && priority === essential);
    const [old, next] = elections.map(({ from }) => from);
    assert.deepEqual(rows[0].leaders, [old]);
    assert.deepEqual(rows.find(({ role }) => role === 'damage').leaders, [old, next]);
    assert.deepEqual(rows.at(-1).leaders, [next]);
  });

  it('does not draw a command as delivered over a link that is cut', () => {
    const { rows } = sequenceOf(modelOf('eureka/reference/no-registry'));
    const lookups = rows.filter(
      ({ kind, label, status }) => kind === 'message' && /^read/.test(label.en) && status !== 'ok',
    );
    assert.ok(lookups.length > 0);
    for (const { status } of lookups) assert.equal(status, 'undelivered');
  });

  it('shows a Redis command as not sent if the driver was still reconnecting', () => {
    const model = modelOf('redlock/wrong/waits-for-ever/no-majority');
    const failure = model.events.find((event) => event.type === 'fail' && /isn't writeable/.test(event.error ?? ''));
    assert.ok(failure?.type === 'fail');
    const operation = model.operations.get(failure.op);
    assert.ok(operation);
    assert.equal(statusOf(new RunIndex(model), operation), 'undelivered');
    assert.match(whatHappened(model, stringsOf('en'), failure), /→ not sent: no connection$/);
    assert.match(whatHappened(model, stringsOf('zh-cn'), failure), /→ 未发送：连接已断开$/);
  });

  it('translates the reason for a refusal', () => {
    const rows = rowsText(modelOf('tcc/naive/refused'), 'zh-cn');
    assert.match(rows, /拒绝：余额不足/);
    assert.doesNotMatch(rows, /not enough money/);
  });

  it('gives the scene’s reference queries priority 0', () => {
    const { rows } = sequenceOf(modelOf('split-system/naive/split'));
    const joins = rows.filter(({ label }) => /truth|SELECT orders/.test(label.en));
    assert.ok(joins.some(({ from }) => from === 'dba'));
    for (const { id, from, priority } of joins) assert.equal(priority === 0, from === 'dba', id);
    assert.ok(rows.every(({ label, priority }) => priority > 0 || !label.en.startsWith('ALTER')));
  });

  for (const file of ['/home/ann/report.py', 'C:/labs/Report.java', '~/labs/report.go']) {
    it(`treats ${file} as the code under test in a passing run`, () => {
      const reference = modelOf('split-system/reference/split');
      const events = reference.received.map((event) =>
        event.type === 'invoke' && event.line && /\/(solution|reference)\.ts$/.test(event.line.file)
          ? { ...event, line: { ...event.line, file } }
          : event,
      );
      const own = new RunModel({ ...reference.header, client: 'mine' }, events, reference.annotations);
      const priorities = (model: RunModel): number[] => sequenceOf(model).rows.map(({ priority }) => priority);
      assert.ok(sequenceOf(own).rows.some(({ line }) => line?.file === file));
      assert.deepEqual(priorities(own), priorities(reference));
    });
  }

  const samples = [
    'two-phase-commit/reference/in-doubt',
    'reliable-message/reference/checks-run-out',
    'rocketmq/reference/given-up',
    'cap-compared/naive/same-question',
    'idempotency/redis/instance-dies',
  ];

  it('has a row for any event that a summary cites', () => {
    for (const name of samples) {
      const evidence = modelOf(name).events.map(({ index }) => index);
      const summary = { consequence: text('', ''), explanation: text('', ''), evidence, missing: [], values: [] };
      const { rows } = sequenceOf(modelOf(name, (event) => (event.type === 'verdict' ? { ...event, summary } : event)));
      assert.deepEqual(
        new Set(rows.flatMap(({ events, priority }) => (priority === essential ? events : []))),
        new Set(evidence),
        name,
      );
    }
  });

  it('keeps labels short for arbitrary requests, responses and stored values', () => {
    const long = 'x'.repeat(5000);
    const values = [
      null,
      7,
      long,
      [null],
      [long],
      [`UPDATE ${long} SET a = 1`],
      { state: [{}], id: long, rows: [null] },
      { [long]: 1 },
    ];
    for (const name of samples) {
      for (const value of values) {
        const model = modelOf(name, (event) =>
          'op' in event
            ? { ...event, value }
            : event.type === 'state'
              ? { ...event, value: JSON.stringify(value) }
              : event,
        );
        assert.doesNotMatch(rowsText(model), /x{100}|undefined|\[object/, name);
      }
    }
  });
});
