/** Checks that the messaging labs' extra scenes really inject their faults, and that their verdicts depend on the data. */
import assert from 'node:assert/strict';
import type { HistoryEvent } from '../../../src/common/protocol/history.ts';
import { runModelOf } from '../../../src/common/run-model/run-model.ts';
import { checkAfterDataLoss, lossIn } from '../../../src/labs/local-message-table/data-loss-checker.ts';
import { checkCompensation, failedOrders } from '../../../src/labs/reliable-message/compensation-checker.ts';
import { recorded } from '../../support/histories/read-recording.ts';

const eventsOf = (name: string): HistoryEvent[] => recorded(name).events.filter(({ type }) => type !== 'verdict');
const withoutRows = (events: readonly HistoryEvent[], table: string, id: string): HistoryEvent[] =>
  events.filter((event) => !(event.type === 'state' && event.key.startsWith(`${table}/`) && event.value?.includes(id)));

describe('a broker that loses its data', () => {
  it('loses the message of the plain relay, and the verdict states how long it waited', () => {
    const events = eventsOf('local-message-table/outbox/broker-loses-data');
    assert.partialDeepStrictEqual(lossIn(runModelOf(events)), { id: 'order-1', resent: undefined });
    assert.match(checkAfterDataLoss(events).sentence.en, /^order-1 .* [\d.]+ s after the broker restarted/);
  });

  it('is not blamed if the message was sent again', () => {
    const events = eventsOf('local-message-table/resending/broker-loses-data');
    assert.equal(lossIn(runModelOf(events))?.resent?.invoke.process, 'relay');
    const { name, cause } = checkAfterDataLoss(withoutRows(events, 'withdrawal', 'order-1'));
    assert.equal(name, 'missing-effect');
    assert.doesNotMatch(cause?.en ?? '', /not sent again/);
  });
});

describe('a consumer that fails permanently', () => {
  const name = 'reliable-message/compensating/consumer-fails';

  it('causes one refund for two notices, and an alert if no refund is possible', () => {
    const outcomes = failedOrders(runModelOf(eventsOf(name))).map(({ notices, refunds, alert }) => [
      notices.map(({ outcome }) => outcome),
      refunds.length,
      alert !== undefined,
    ]);
    assert.deepEqual(outcomes, [
      [['ok', 'ok'], 1, false],
      [['ok'], 0, true],
    ]);
  });

  it('needs more than a canceled order', () => {
    for (const [table, id] of [
      ['refund', 'order-1'],
      ['alert', 'order-2'],
    ] as const)
      assert.partialDeepStrictEqual(checkCompensation(withoutRows(eventsOf(name), table, id)), {
        name: 'half-done',
        ids: [id],
      });
  });
});
