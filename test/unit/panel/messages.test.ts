import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { describe, it } from 'mocha';
import { parseHistory } from '../../../src/history/read.ts';
import { meanings as noticeMeanings } from '../../../src/labs/best-effort-notification/display-hints.ts';
import { meanings as halfMeanings } from '../../../src/labs/reliable-message/display-hints.ts';
import { RunModel } from '../../../webview/model/run-model.ts';
import { messagesAt } from '../../../webview/views/models/messages.ts';

const ms = 1e6;
const fixture = 'test/fixtures/local-message-table-dies-before-acknowledging-reference.jsonl';
const { header, events } = parseHistory(readFileSync(fixture)).history;
const model = new RunModel(header, events);

/** Returns the time of the first matching state event, in nanoseconds. */
function timeOfState(matches: (key: string, value: string) => boolean): number {
  const event = events.find((one) => one.type === 'state' && matches(one.key, one.value ?? ''));
  assert.ok(event);
  return event.time;
}

describe('messages in transit', () => {
  it("stay in the sender's outbox until they are marked as sent", () => {
    const written = timeOfState((key, value) => key === 'outbox/1' && value.includes('"sent_at": null'));
    const sent = timeOfState((key, value) => key === 'outbox/1' && !value.includes('"sent_at": null'));
    const [before] = messagesAt(model, written)?.outboxes ?? [];
    assert.deepEqual(before, { service: 'orders', table: 'outbox', rows: 1, unsent: ['outbox/1'] });
    assert.deepEqual(messagesAt(model, sent)?.outboxes[0]?.unsent, []);
  });

  it('are pending, with a delivery count, until the consumer acknowledges them', () => {
    const [stream] = messagesAt(model, 2000 * ms)?.streams ?? [];
    assert.deepEqual([stream?.service, stream?.key, stream?.length], ['broker', 'messages', 1]);
    const [pending, ...others] = stream?.groups[0]?.pending ?? [];
    assert.deepEqual([pending?.consumer, pending?.deliveries, others.length], ['stock', 2, 0]);
    const [end] = messagesAt(model, model.end)?.streams ?? [];
    assert.deepEqual(end?.groups, [{ name: 'stock', waiting: 0, pending: [] }]);
  });

  it('wait in the stream until they are delivered to the consumer group', () => {
    const second = timeOfState((key, value) => key === 'messages' && value.includes('"length":2'));
    assert.equal(messagesAt(model, second)?.streams[0]?.groups[0]?.waiting, 1);
  });

  it('are listed separately once they are dead-lettered', () => {
    const row = { key: 'ann', number: 1, tries: 5, parked: true, error: 'no such item' };
    const parked = new RunModel(header, [
      ...events,
      {
        type: 'state',
        index: 1e6,
        time: model.end + 1,
        service: 'inventory',
        key: 'inbox_trouble/ann,1',
        value: JSON.stringify(row),
        owner: null,
        left: null,
        cause: 'insert',
      },
    ]);
    assert.deepEqual(messagesAt(parked, parked.end)?.parked, [
      { service: 'inventory', key: 'inbox_trouble/ann,1', tries: 5, error: 'no such item' },
    ]);
    assert.deepEqual(messagesAt(model, model.end)?.parked, []);
  });
});

function recorded(name: string): RunModel {
  const run = parseHistory(readFileSync(`test/fixtures/${name}.jsonl`)).history;
  return new RunModel(run.header, run.events);
}

/** Returns the time, in nanoseconds, at which a key was first observed with a value that contains `part`. */
function firstObserved({ events: moments }: RunModel, key: string, part: string): number {
  const event = moments.find((one) => one.type === 'state' && one.key === key && one.value?.includes(part));
  assert.ok(event);
  return event.time;
}

describe('half messages', () => {
  const run = recorded('reliable-message-checks-run-out-reference');
  const at = (t: number) => messagesAt(run, t, halfMeanings);

  it('are undecided once the broker stores them, and are not listed as ordinary messages', () => {
    const storedAt = firstObserved(run, '{messages}:half', '"length":1');
    const [halves] = at(storedAt)?.halves ?? [];
    assert.deepEqual(
      [halves?.undecided.map(({ transaction, checks, parked }) => ({ transaction, checks, parked })), halves?.decided],
      [[{ transaction: 'order-1', checks: 0, parked: false }], 0],
    );
    assert.deepEqual(
      at(storedAt)?.streams.map(({ key }) => key),
      ['messages'],
    );
  });

  it('count each redelivery as a status check', () => {
    const checks = [1, 2, 3].map((deliveries) => {
      const t = firstObserved(run, '{messages}:half', `"deliveries":${deliveries}`);
      return at(t)?.halves[0]?.undecided[0]?.checks;
    });
    assert.deepEqual(checks, [0, 1, 2]);
  });

  it('keep their status check count when they are parked', () => {
    const [half, ...others] = at(firstObserved(run, '{messages}:parked', 'order-1'))?.halves[0]?.undecided ?? [];
    assert.deepEqual([half?.transaction, half?.parked, half?.checks, others.length], ['order-1', true, 3, 0]);
  });

  it('count as decided once the broker removes them', () => {
    assert.deepEqual(at(run.end)?.halves, [
      { service: 'broker', stream: '{messages}:half', undecided: [], decided: 2 },
    ]);
  });

  it('appear as an ordinary stream when the lab does not annotate them', () => {
    assert.deepEqual(
      messagesAt(run, run.end)
        ?.streams.map(({ key }) => key)
        .sort(),
      ['messages', '{messages}:half'],
    );
  });
});

describe('notifications', () => {
  const run = recorded('best-effort-notification-down-for-long-reference');
  const at = (t: number) => messagesAt(run, t, noticeMeanings)?.notices[0];

  it('show their attempt count and last error while they are unacknowledged', () => {
    const notification = at(firstObserved(run, 'notification/order-1,2', '"tries": 2'))?.unanswered.find(
      ({ name }) => name === 'order-1,2',
    );
    assert.deepEqual([notification?.state, notification?.tries], ['pending', 2]);
    assert.match(notification?.problem ?? '', /order-service/);
  });

  it('are marked as abandoned after the last attempt, and are not listed once acknowledged', () => {
    const { rows, unanswered = [] } = at(run.end) ?? {};
    assert.equal(rows, 3);
    assert.deepEqual(
      unanswered.map(({ name, state, tries }) => `${name} ${state} ${tries}`),
      ['order-1,2 given-up 5', 'order-2,1 given-up 5'],
    );
  });
});
