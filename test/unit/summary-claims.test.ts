/** Edits recorded histories so that a claim becomes false, and checks that the summary no longer makes the claim. */
import assert from 'node:assert/strict';
import type { HistoryEvent, Verdict } from '../../src/common/protocol/history.ts';
import { findScene } from '../../src/course/lookup.ts';
import { applySummary } from '../../src/course/summarize-run.ts';
import { labs } from '../../src/labs/index.ts';
import { rechecked } from '../support/histories/recheck-recording.ts';

type Edit = (event: HistoryEvent, all: readonly HistoryEvent[]) => object | object[];

function summaryText(name: string, edit: Edit = (event) => event, overrides: Partial<Verdict> = {}): string {
  const lab = labs.find(({ id }) => name.startsWith(`${id}/`));
  assert.ok(lab);
  const { run, verdict } = rechecked(lab, name);
  const edited = run.events.slice(0, -1).flatMap((event) => edit(event, run.events)) as HistoryEvent[];
  const events = edited.map((event, index) => ({ ...event, index }));
  const result = findScene(lab, run.header.scene).check(events);
  assert.equal(result.name, verdict.name, 'The edit must not change the verdict.');
  const { summary } = applySummary(lab.summarize, events, { ...result, ...overrides });
  return summary ? `${summary.consequence.en} ${summary.explanation.en}` : '';
}

function assertWithdrawn(name: string, claim: RegExp, edit: Edit): void {
  assert.match(summaryText(name), claim);
  assert.doesNotMatch(summaryText(name, edit), claim);
}

const replacing =
  (pattern: RegExp, replacement: string): Edit =>
  (event) =>
    JSON.parse(JSON.stringify(event).replace(pattern, replacement));

/** Adds a statement to every call of an operation. */
const sending =
  (operation: string, sql: string): Edit =>
  (event) =>
    event.type === 'invoke' && event.operation === operation
      ? [
          event,
          {
            ...event,
            op: event.op + 9e8,
            parent: event.op,
            operation: 'postgres.query',
            service: 'postgres',
            value: [sql],
          },
        ]
      : event;

/** Deletes each matching row as soon as it appears. */
const deleting =
  (row: RegExp): Edit =>
  (event) =>
    event.type === 'state' && row.test(`${event.key} ${event.value}`)
      ? [event, { ...event, value: null, cause: 'delete', by: undefined, transaction: undefined }]
      : event;

describe('a summary', () => {
  it('does not blame a duplicate request if one request charged twice', () => {
    const isCharge = (event: HistoryEvent): boolean => event.type === 'state' && event.key.startsWith('charge/');
    const summary = summaryText('idempotency/naive/lost-answer', (event, all) => {
      const first = all.find(isCharge);
      return isCharge(event) && first?.type === 'state' ? { ...event, by: first.by, since: first.since } : event;
    });
    assert.match(summary, /both charges while handling a single request/);
  });

  it('does not call an error a lost response', () => {
    assertWithdrawn('idempotency/naive/lost-answer', /response was lost/, (event, all) =>
      event === all.find((one) => one.type === 'ok' && Object(one.value).status === 201)
        ? { ...event, type: 'fail' }
        : event,
    );
  });

  it('does not blame a dropped connection if the client sent its write', () => {
    assertWithdrawn(
      'zk-session-pause/wrong/suspended-is-lost/blink',
      /dropped connection/,
      sending('write', 'UPDATE orders SET value = 1'),
    );
  });

  it('does not say that the store rejected a write if the client only read', () => {
    assertWithdrawn('zk-session-pause/reference/in-flight', /store rejected/, replacing(/"UPDATE /, '"SELECT '));
  });

  it('does not place a znode in the queue if the observer reported its deletion late', () => {
    assertWithdrawn('zk-sequential-lock/wrong/acquire-does-not-wait/middle-waiter', /still first/, (event) => {
      if (event.type !== 'ok' || !String(event.value).endsWith('/lock-0000000000')) return event;
      const deletion = { time: event.time, process: 'C', op: 9e8, operation: 'zookeeper.delete', key: event.value };
      return [event, { ...deletion, type: 'invoke' }, { ...deletion, type: 'ok' }];
    });
  });

  it('does not say that a deleted lock expired', () => {
    assertWithdrawn('redis-lock/reference/crash', /expired on its own/, replacing(/"expired"/, '"del"'));
  });

  it('does not say that a Try ignored a tombstone that had been deleted', () => {
    assertWithdrawn('tcc/wrong/does-not-heed-its-tombstone/late-try', /ignored/, deleting(/^tcc_fence.*cancelled/));
  });

  it('does not deny that a removal left a tombstone if it was deleted later', () => {
    assertWithdrawn('request-order/wrong/no-tombstone/on-the-way', /left no tombstone/, (event) => {
      if (event.type !== 'ok' || Object(event.value).rowCount !== 0) return event;
      const row = { type: 'state', time: event.time, service: 'carts', key: 'entry/book' };
      return [
        event,
        { ...row, cause: 'insert', value: '{"key":"book","version":2,"value":null}' },
        { ...row, cause: 'delete', value: null },
      ];
    });
  });

  it('does not deny a decision that was logged elsewhere', () => {
    assertWithdrawn(
      'two-phase-commit/wrong/rolls-back-whatever-is-prepared/half-told',
      /No commit decision/,
      sending('order', "INSERT INTO log VALUES ('commit')"),
    );
    assertWithdrawn(
      'two-phase-commit/logged/slow-coordinator',
      /without logging/,
      sending('recover', "INSERT INTO log VALUES ('abort')"),
    );
  });

  it('does not say that a saga treated a step as failed if it continued', () => {
    assertWithdrawn('saga/compensating/late-step', /assumed it had failed/, replacing(/call reject/, 'call approve'));
  });

  it('does not depend on the operation that the diagnosis blames', () => {
    const name = 'best-effort-notification/endless/down-for-long';
    assert.equal(summaryText(name, undefined, { guilty: undefined }), summaryText(name));
  });
});
