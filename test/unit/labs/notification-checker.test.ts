import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { describe, it } from 'mocha';
import { parseHistory } from '../../../src/history/read.ts';
import { checkNotifications } from '../../../src/labs/best-effort-notification/checker.ts';
import { checkRetries } from '../../../src/labs/best-effort-notification/retry-checker.ts';
import { recorded } from '../../support/read-recording.ts';

/** A refund that was committed; its service was killed before it could say so. */
const { history } = parseHistory(readFileSync('test/fixtures/best-effort-notification-refund-unanswered.jsonl'));
const told = history.events.filter(({ type }) => type !== 'verdict');

describe('the verdict on notifications', () => {
  it('does not hold a service to what it said before something was asked for that it never answered', () => {
    assert.equal(checkNotifications(told).outcome, 'holds');
  });

  it('holds it to what it said last', () => {
    const refund = told.find((event) => event.type === 'invoke' && event.operation === 'refund');
    const unasked = told.filter((event) => !('op' in event) || !refund || !('op' in refund) || event.op !== refund.op);
    const { outcome, name } = checkNotifications(unasked);
    assert.deepEqual([outcome, name], ['violated', 'false-success']);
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
