import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { describe, it } from 'mocha';
import { parseHistory } from '../../../src/common/history/read.ts';
import { checkNotifications } from '../../../src/labs/best-effort-notification/checker.ts';
import { checkRetries } from '../../../src/labs/best-effort-notification/retry-checker.ts';
import { recorded } from '../../support/histories/read-recording.ts';

/** A run in which a service commits a refund and is killed before it can respond. */
const { history } = parseHistory(readFileSync('test/fixtures/best-effort-notification-refund-unanswered.jsonl'));
const refundEvents = history.events.filter(({ type }) => type !== 'verdict');

describe('checkNotifications', () => {
  it('allows a request without a response to change a previously reported status', () => {
    assert.equal(checkNotifications(refundEvents).outcome, 'holds');
  });

  it('otherwise requires the final status to match the last reported status', () => {
    const refund = refundEvents.find((event) => event.type === 'invoke' && event.operation === 'refund');
    const withoutRefund = refundEvents.filter(
      (event) => !('op' in event) || !refund || !('op' in refund) || event.op !== refund.op,
    );
    const { outcome, name } = checkNotifications(withoutRefund);
    assert.deepEqual([outcome, name], ['violated', 'wrong-final-state']);
  });
});

describe('an order without a payment', () => {
  it('must keep its status', () => {
    const { events } = recorded('best-effort-notification/reference/lost-reply');
    const row = events.findLast((event) => event.type === 'state' && event.key === 'orders/order-2');
    assert.ok(row?.type === 'state' && row.value);
    const changed = { ...row, value: row.value.replace('placed', 'refunded') };
    assert.equal(checkNotifications(events).outcome, 'holds');
    assert.equal(checkNotifications([...events, changed]).name, 'services-disagree');
  });
});

describe('a payment status that the lab does not define', () => {
  const { events } = recorded('best-effort-notification/reference/down-for-long');
  const withUppercaseStatus = (matches) =>
    events.map((event) =>
      matches(event)
        ? JSON.parse(JSON.stringify(event).replace(/paid|refunded/g, (status) => status.toUpperCase()))
        : event,
    );

  it('does not prevent checking the retry schedule', () => {
    assert.equal(checkRetries(withUppercaseStatus(({ type }) => type === 'invoke')).outcome, 'holds');
  });

  it('is quoted in the verdict when the receiver stores it', () => {
    const { outcome, sentence } = checkNotifications(withUppercaseStatus(({ service }) => service === 'orders'));
    assert.equal(outcome, 'violated');
    assert.match(sentence.en, /PAID|REFUNDED/);
  });
});
