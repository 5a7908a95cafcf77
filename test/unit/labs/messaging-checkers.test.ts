/** Tests the parts of the messaging exercises that the fault search checks on every run. */

import assert from 'node:assert/strict';
import { type Order, order } from '../../../src/course/workloads/messaging/stock-withdrawals.ts';
import { abandonedOrders, checkRetries } from '../../../src/labs/best-effort-notification/retry-checker.ts';
import { checkConsumer } from '../../../src/labs/local-message-table/consumer-checker.ts';
import { ServicesScript } from '../engine/checkers/support/service-history-builder.ts';

describe('the outbox consumer checker', () => {
  const inserted = { cause: 'insert' };
  const withPoison = [order(1, 'eve', 'map'), order(2, 'eve'), order(3)];

  function runOf(orders: readonly Order[], withdrawn: readonly number[], parked?: number): ServicesScript {
    const script = new ServicesScript();
    for (const [i, one] of orders.entries()) {
      script.operation([i, i + 1], 'order-service', 'order', one);
      const message = { id: i, key: one.customer, number: i, payload: JSON.stringify(one) };
      script.state(i, 'orders', `orders/${one.id}`, one, inserted);
      script.state(i, 'orders', `outbox/${i}`, message, inserted);
      if (parked === i + 1) script.state(10, 'inventory', 'inbox_trouble/1', { ...message, parked: true }, inserted);
    }
    for (const [i, n] of withdrawn.entries())
      script.state(20 + i, 'inventory', `withdrawal/${i}`, { order_id: `order-${n}` }, inserted);
    return script;
  }
  const verdictOf = ({ events }: ServicesScript): string => checkConsumer(events).name;

  it('lets a parked message block its own key, but no other', () => {
    assert.equal(verdictOf(runOf(withPoison, [3], 1)), 'exactly-once');
    assert.equal(verdictOf(runOf(withPoison, [], 1)), 'missing-effect');
    assert.equal(verdictOf(runOf(withPoison, [2, 3], 1)), 'poison-overtaken');
  });

  it('requires a poison message to be parked', () => {
    assert.match(checkConsumer(runOf(withPoison, [3]).events).sentence.en, /order-1 .* neither processed nor parked/);
  });

  it('requires order only within a key', () => {
    assert.equal(verdictOf(runOf([order(1), order(2)], [2, 1])), 'message-overtaken');
    assert.equal(verdictOf(runOf([order(1), order(2, 'bob')], [2, 1])), 'exactly-once');
  });

  it('accepts a parked valid message after an outage, but not after a single error', () => {
    const script = runOf([order(1)], [], 1);
    script.fault(5, 'reject', 'stock-service>inventory');
    assert.equal(verdictOf(script), 'parked-early');
    script.fault(6, 'cut', 'stock-service>inventory');
    assert.equal(verdictOf(script), 'exactly-once');
  });
});

describe('giving up on a notification', () => {
  function afterAttempts(count: number, request = (_attempt: number): unknown => 'order-12'): ServicesScript {
    const script = new ServicesScript();
    const run = script.operation([0], 'account-service', 'run', {});
    const call = { process: 'account-service', service: 'order-service', operation: 'call notify' };
    for (let i = 1; i <= count; i++) script.command([i, i + 0.5], run, call, [request(i)], { type: 'info' });
    script.state(10, 'accounts', 'notification/order-12,1', { state: 'given up' });
    return script;
  }

  it('takes five failed attempts for the same order', () => {
    assert.deepEqual(abandonedOrders(afterAttempts(5).events), new Set(['order-12']));
    assert.deepEqual(abandonedOrders(afterAttempts(4).events), new Set());
  });

  it('does not count the attempts for a payment toward its refund', () => {
    const abandoned = ['paid', 'refunded'].map((body) => {
      const script = afterAttempts(5, () => ({ key: 'order-12', body }));
      script.state(8, 'accounts', 'payment/order-12', { order_id: 'order-12', state: 'refunded' });
      return abandonedOrders(script.events).has('order-12');
    });
    assert.deepEqual(abandoned, [false, true]);
  });

  it('is required, after a backoff, even if every attempt has a different request', () => {
    const verdictAfter = (count: number): string =>
      checkRetries(afterAttempts(count, (tries) => ({ key: 'order-12', body: 'paid', tries })).events).name;
    assert.deepEqual([5, 11].map(verdictAfter), ['no-backoff', 'never-gives-up']);
  });

  it('takes fewer if the sender crashed, because it may have counted an attempt in advance', () => {
    const script = afterAttempts(4);
    script.fault(5, 'kill', 'account-service');
    script.command(
      [6, 7],
      0,
      { process: 'account-service', service: 'order-service', operation: 'call notify' },
      ['order-1'],
      { type: 'info' },
    );
    assert.deepEqual(abandonedOrders(script.events), new Set(['order-12']));
  });
});
