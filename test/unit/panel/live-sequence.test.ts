import assert from 'node:assert/strict';
import { describe, it } from 'mocha';
import type { HistoryEvent } from '../../../src/common/protocol/history.ts';
import { RunModel } from '../../../webview/model/run-model.ts';
import { liveSequenceOf } from '../../../webview/sequence/model/live-sequence.ts';
import { sequenceOf } from '../../../webview/sequence/model/sequence.ts';
import type { Sequence } from '../../../webview/sequence/model/sequence-types.ts';
import { recorded } from '../../support/histories/read-recording.ts';

const lastRows = ({ rows }: Sequence): string[] =>
  rows
    .slice(-30)
    .map(({ id, from, to, label, reply, status, count, changes }) =>
      [id, from, to, label.en, reply?.en, status, count, changes.map(({ text }) => text.en)].join(' '),
    );
const rebuilt = ({ header, received }: RunModel): Sequence => sequenceOf(new RunModel(header, received));

function addInBatches(model: RunModel, events: readonly HistoryEvent[]): void {
  for (const event of events) {
    model.add(event);
    if (model.size % 17 === 0) liveSequenceOf(model);
  }
}

function replayed(name: string): RunModel {
  const { header, events } = recorded(name);
  const model = new RunModel(header);
  addInBatches(
    model,
    events.filter(({ type }) => type !== 'verdict').sort((a, b) => a.index - b.index),
  );
  return model;
}

/** Sends a Redis command every 10 ms. */
function send(model: RunModel, count: number, command: string, keyOf: (i: number) => string): void {
  for (let i = 0; i < count; i++) {
    const { size: index, end } = model;
    const common = {
      op: 9e6 + index,
      parent: -2,
      process: 'stock-service',
      service: 'broker',
      operation: `redis.${command}`,
    };
    addInBatches(model, [
      { ...common, type: 'invoke', index: 1e6 + index, time: end + 9e6, value: [keyOf(i)] },
      { ...common, type: 'ok', index: 1e6 + index + 1, time: end + 10e6, value: null },
    ]);
  }
}

describe('the sequence diagram of a live run', () => {
  for (const name of [
    'request-order/queue/cost',
    'split-system/chatty/split',
    'saga/wrong/logs-when-it-is-over/dead-coordinator',
    'best-effort-notification/reference/down-for-long',
    'idempotency/wrong/charges-outside-the-transaction/instance-dies',
    'two-phase-commit/naive/in-doubt',
  ]) {
    it(`has the last rows of the complete diagram in ${name}`, () => {
      const model = replayed(name);
      assert.deepEqual(lastRows(liveSequenceOf(model)), lastRows(rebuilt(model)));
      assert.deepEqual(sequenceOf(model), rebuilt(model));
    });
  }

  const sample = 'local-message-table/reference/sent-twice';

  it('keeps its rows during idle polling', () => {
    const model = replayed(sample);
    const before = lastRows(liveSequenceOf(model));
    send(model, 1000, 'xreadgroup', () => 'messages');
    assert.deepEqual(lastRows(liveSequenceOf(model)), before);
  });

  for (const [what, keyOf] of [
    ['distinct commands', (i: number) => `key-${i}`],
    ['retries', () => 'key'],
  ] as const) {
    it(`shows the latest of many ${what} at once, without reading the old ones`, () => {
      const model = replayed(sample);
      send(model, 1000, 'get', keyOf);
      liveSequenceOf(model);
      for (const operation of [...model.operations.values()].slice(-900, -200))
        Object.defineProperty(operation, 'name', { get: () => assert.fail('An old command was read again.') });
      send(model, 1, 'get', keyOf);
      const live = liveSequenceOf(model);
      assert.deepEqual(lastRows(live), lastRows(rebuilt(model)));
      assert.equal(live.omitted + live.rows.length, rebuilt(model).rows.length);
    });
  }
});
