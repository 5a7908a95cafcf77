/** Tests what the models of the messaging labs allow, where their tasks promise less than linearizability. */
import assert from 'node:assert/strict';
import { messageModel } from '../../../src/course/workloads/messaging/model.ts';
import { order } from '../../../src/course/workloads/messaging/stock-withdrawals.ts';
import { checkModel } from '../../../src/engine/checkers/core/model/check-model.ts';
import { paymentModel } from '../../../src/labs/best-effort-notification/model.ts';
import { cartModel } from '../../../src/labs/request-order/model.ts';
import { ServicesScript } from '../engine/checkers/support/service-history-builder.ts';

describe('the model of an order and its message', () => {
  function placed(): ServicesScript {
    const script = new ServicesScript();
    script.operation([1, 9], 'order-service', 'order', order(1), { reply: { id: 'order-1' } });
    script.state(8, 'orders', 'orders/order-1', order(1));
    return script;
  }
  const verdictOf = ({ events }: ServicesScript): string | undefined => checkModel(messageModel, events)?.name;

  it('lets a withdrawal come late, but requires the quantity of its order', () => {
    const verdicts = [1, 2].map((quantity) => {
      const script = placed();
      script.state(500, 'inventory', 'withdrawal/1', { order_id: 'order-1', item: 'book', quantity });
      return verdictOf(script);
    });
    assert.deepEqual(verdicts, [undefined, 'wrong-final-state']);
  });

  it('does not take an empty response for success', () => {
    const script = new ServicesScript();
    script.operation([1, 9], 'order-service', 'order', order(1), { reply: null });
    script.state(5, 'orders', 'orders/order-1', order(1));
    script.operation([10, 19], 'order-service', 'order', order(2), { reply: null });
    assert.equal(verdictOf(script), undefined);
  });

  it('lets an uncommitted order return anything but the response of a successful one', () => {
    const verdicts = [{ id: 'order-2', placed: false }, { id: 'order-2' }].map((reply) => {
      const script = placed();
      script.operation([10, 19], 'order-service', 'order', order(2), { reply });
      return verdictOf(script);
    });
    assert.deepEqual(verdicts, [undefined, 'false-success']);
  });

  it('recognizes success in a response that has a counter or a time', () => {
    const verdicts = [{ at: 1900 }, { at: 0 }, { at: null }, { error: 1900 }].map((reply) => {
      const script = new ServicesScript();
      for (const n of [1, 2]) {
        script.operation([10 * n, 10 * n + 9], 'order-service', 'order', order(n), { reply: { at: 1700 + n } });
        script.state(10 * n + 8, 'orders', `orders/order-${n}`, order(n));
      }
      script.operation([30, 39], 'order-service', 'order', order(3), { reply });
      return verdictOf(script);
    });
    assert.deepEqual(verdicts, ['false-success', undefined, undefined, undefined]);
  });

  it('describes the request instead of printing it', () => {
    const script = placed();
    const request = { transaction: 'order-1', reason: 'no commit was received' };
    script.operation([2, 3], 'message-broker', 'prepare', request, { reply: { half: '1-0' } });
    script.operation([20, 21], 'order-service', 'check', request, { reply: { state: 'done' } });
    const { sentence } = checkModel(messageModel, script.events);
    assert.match(sentence.en, /^order-service's status check of order-1 returned {"state":"done"}, but/);
  });

  it("requires a status check to match the order's fate until the message is delivered", () => {
    const verdictAfter = (state: string, isDelivered: boolean): string | undefined => {
      const script = placed();
      script.operation([2, 3], 'message-broker', 'prepare', { transaction: 'order-1' }, { reply: { half: '1-0' } });
      if (isDelivered) script.operation([10, 11], 'message-broker', 'commit', { half: '1-0' });
      script.operation([20, 21], 'order-service', 'check', { transaction: 'order-1' }, { reply: { state } });
      return verdictOf(script);
    };
    const verdicts = (isDelivered: boolean): unknown[] =>
      ['committed', 'unknown', 'rolled-back', 'done'].map((state) => verdictAfter(state, isDelivered));
    assert.deepEqual(verdicts(false), [undefined, undefined, 'invalid-result', 'invalid-result']);
    assert.deepEqual(verdicts(true), [undefined, undefined, undefined, 'invalid-result']);
  });
});

describe('the model of a payment', () => {
  it('reads the state from a response of any format, and skips one that it cannot read', () => {
    const verdicts = [null, [], { state: null }, { paid: false }, [{ body: 'paid' }]].map((reply) => {
      const script = new ServicesScript();
      script.operation([1, 2], 'account-service', 'payment', { order: 'order-1' }, { reply });
      return checkModel(paymentModel, script.events)?.name;
    });
    assert.deepEqual(verdicts, [undefined, undefined, undefined, undefined, 'invalid-result']);
  });
});

describe('the model of a cart', () => {
  it('lets `send` return once its change is in a queue, but not before', () => {
    const verdicts = [2, 20].map((queuedAt) => {
      const script = new ServicesScript();
      const send = script.operation([1, 9], 'shop', 'send', { key: 'book', version: 1, quantity: 3 });
      const command = { process: 'shop', service: 'broker', operation: 'redis.xadd' };
      script.command([queuedAt, queuedAt + 1], send, command, ['queue', '*', 'key', 'book']);
      script.state(500, 'carts', 'entry/book', { key: 'book', version: 1, value: 3 });
      return checkModel(cartModel, script.events)?.name;
    });
    assert.deepEqual(verdicts, [undefined, 'false-success']);
  });

  it('takes a function call for a save only if the code has defined a routine', () => {
    const verdicts = ['CREATE TABLE note (id int)', 'CREATE FUNCTION f() RETURNS int RETURN 1'].map((definition) => {
      const script = new ServicesScript();
      const command = { process: 'shop', service: 'carts', operation: 'postgres.query' };
      script.command([1, 2], script.operation([0, 3], 'shop', 'run', null), command, [definition]);
      const send = script.operation([4, 9], 'shop', 'send', { key: 'book', version: 1, quantity: 3 });
      script.command([5, 6], send, command, ['SELECT f()']);
      script.state(500, 'carts', 'entry/book', { key: 'book', version: 1, value: 3 });
      return checkModel(cartModel, script.events)?.name;
    });
    assert.deepEqual(verdicts, ['false-success', undefined]);
  });
});
