/** What the searches of services say of a run that did not come to rest: a right client that only needed more time is not called wrong. */

import assert from 'node:assert/strict';
import { capConsul } from '../../../src/labs/cap-consul/lab.ts';
import { paymentSearch } from '../../../src/labs/idempotency/search.ts';
import { messageTableSearch } from '../../../src/labs/local-message-table/search.ts';
import { reliableMessageSearch } from '../../../src/labs/reliable-message/search.ts';
import { sagaSearch } from '../../../src/labs/saga/search.ts';
import { tccSearch } from '../../../src/labs/tcc/search.ts';
import { twoPhaseCommit } from '../../../src/labs/two-phase-commit/lab.ts';
import { scenarioOf } from '../../support/narrow-search.ts';
import { ServicesScript } from '../checkers/support/service-history-builder.ts';

const base = { processes: [], watch: [] };

function verdictOf({ check }: Pick<ReturnType<typeof sagaSearch>, 'check'>, script: ServicesScript): string {
  const { outcome, name } = check(script.events);
  return `${outcome}: ${name}`;
}

describe('a search of the message table', () => {
  const search = messageTableSearch(base);

  function ordered(script: ServicesScript, at: number, number: number): void {
    script.operation([at - 1, at + 1], 'order-service', 'order', { id: `order-${number}` });
    script.state(at, 'orders', `orders/order-${number}`, { id: `order-${number}` }, { cause: 'insert' });
  }

  function withdrawn(script: ServicesScript, at: number, number: number): void {
    script.state(at, 'inventory', `withdrawal/${at}`, { order_id: `order-${number}` }, { cause: 'insert' });
  }

  it('calls lost what a later message has overtaken', () => {
    const script = new ServicesScript();
    ordered(script, 10, 1);
    ordered(script, 20, 2);
    withdrawn(script, 30, 2);
    assert.equal(verdictOf(search, script), 'violated: missing-effect');
  });

  it('does not call lost what may be on its way', () => {
    const script = new ServicesScript();
    ordered(script, 10, 1);
    ordered(script, 20, 2);
    withdrawn(script, 30, 1);
    assert.equal(verdictOf(search, script), 'holds: exactly-once');
  });
});

describe('a search of the reliable message', () => {
  const search = reliableMessageSearch(base);

  /** An order of which the broker has a half message, and asks once. */
  function checked(type: 'ok' | 'fail' | 'info'): ServicesScript {
    const script = new ServicesScript();
    const payload = JSON.stringify({ id: 'order-1' });
    script.state(5, 'broker', '{messages}:half/1-0', { key: 'order-1', payload });
    script.state(10, 'orders', 'orders/order-1', { id: 'order-1' }, { cause: 'insert' });
    const checking = script.operation([20, 60], 'message-broker', 'checkBack', {});
    const to = { process: 'message-broker', service: 'order-service', operation: 'call check' };
    const value = { transaction: 'order-1' } as unknown as readonly unknown[];
    script.command([30, 40], checking, to, value, { type, reply: type === 'ok' ? { state: 'unknown' } : undefined });
    return script;
  }

  it('blames a producer that answers that it does not know, or with an error', () => {
    for (const type of ['ok', 'fail'] as const)
      assert.equal(verdictOf(search, checked(type)), 'violated: missing-effect');
  });

  it('does not blame one that was not heard', () => {
    assert.equal(verdictOf(search, checked('info')), 'unknown: still-under-way');
  });

  it('does not call lost what was delivered and not taken yet', () => {
    const script = new ServicesScript();
    script.state(10, 'orders', 'orders/order-1', { id: 'order-1' }, { cause: 'insert' });
    assert.equal(verdictOf(search, script), 'violated: missing-effect');
    script.state(20, 'broker', 'messages/1-0', { payload: JSON.stringify({ id: 'order-1' }) });
    assert.equal(verdictOf(search, script), 'unknown: still-under-way');
  });
});

describe('a search of TCC', () => {
  const search = tccSearch(base, () => {
    throw new Error('nothing is played here');
  });

  /** An order that all but the account service have confirmed. */
  function confirmed(type: 'fail' | 'info'): ServicesScript {
    const script = new ServicesScript();
    const op = script.operation([0, 90], 'coordinator', 'order', { id: 'order-1' }, { reply: { state: 'placed' } });
    script.state(10, 'accounts', 'account/ann', { owner: 'ann', balance: 7500, reserved: 2500 });
    script.state(20, 'orders', 'tcc_log/order-1', { id: 'order-1', state: 'confirm' });
    const to = { process: 'coordinator', service: 'account-service', operation: 'call confirm' };
    const value = { branch: 'order-1', request: { id: 'order-1' } } as unknown as readonly unknown[];
    script.command([30, 40], op, to, value, { type });
    script.state(50, 'orders', 'orders/order-1', { id: 'order-1', status: 'placed' });
    script.state(60, 'inventory', 'shipment/order-1', { id: 'order-1' });
    return script;
  }

  it('blames an account service that answers a confirm with an error', () => {
    assert.equal(verdictOf(search, confirmed('fail')), 'violated: half-done');
  });

  it('does not blame one that was not heard', () => {
    assert.equal(verdictOf(search, confirmed('info')), 'unknown: still-under-way');
  });

  it('blames one that has taken what was not set aside, whatever else is under way', () => {
    const script = confirmed('info');
    script.state(70, 'accounts', 'account/ann', { owner: 'ann', balance: 12_500, reserved: -2500 });
    assert.equal(verdictOf(search, script), 'violated: reservation-overdrawn');
  });
});

describe('a search of the saga', () => {
  const search = sagaSearch(base, []);

  /** An order that was opened, after which the coordinator was not answered so often. */
  function opened(unanswered: number, end?: number): ServicesScript {
    const script = new ServicesScript();
    const op = script.operation([0, end], 'coordinator', 'order', { id: 'order-1' }, { reply: { state: 'pending' } });
    const value = { id: 'order-1' } as unknown as readonly unknown[];
    const call = (at: number, service: string, operation: string, type: 'ok' | 'info'): void =>
      void script.command([at, at + 5], op, { process: 'coordinator', service, operation }, value, { type });
    call(10, 'order-service', 'call open', 'ok');
    script.state(12, 'orders', 'orders/order-1', { id: 'order-1', status: 'pending' });
    for (let i = 0; i < unanswered; i += 1) call(20 + 10 * i, 'stock-service', 'call reserve', 'info');
    script.log(990);
    return script;
  }

  it('blames a coordinator that gives up', () => {
    assert.equal(verdictOf(search, opened(1, 900)), 'violated: left-open');
  });

  it('does not blame one that is at it still, or that has asked often enough to leave it to a person', () => {
    assert.equal(verdictOf(search, opened(1)), 'unknown: still-under-way');
    assert.equal(verdictOf(search, opened(10, 900)), 'unknown: still-under-way');
  });
});

describe('a search of payments', () => {
  const payment = { key: 'key-1', order: 'order-1', customer: 'ann', amount: 2500 };
  const search = paymentSearch(base, [payment, payment], () => assert.fail());

  /** A payment that is asked for again and again, with what each request was told. */
  function paid(...statuses: number[]): ServicesScript {
    const script = new ServicesScript();
    script.state(5, 'accounts', 'account/ann', { balance: 10_000 }, { cause: 'insert' });
    script.state(20, 'accounts', 'charge/1', { id: 1, order_id: 'order-1', amount: 2500 }, { cause: 'insert' });
    script.state(20, 'accounts', 'account/ann', { balance: 7500 });
    for (const [i, status] of statuses.entries()) {
      const body = status === 201 ? { charge: '1', amount: 2500 } : { error: 'Connection terminated' };
      script.operation([10 + 40 * i, 40 + 40 * i], 'balancer', 'pay', payment, { reply: { status, body } });
    }
    return script;
  }

  it('takes an error for no answer while the payment is asked for once more', () => {
    assert.equal(verdictOf(search, paid(500, 201)), 'holds: idempotent');
  });

  it('blames a service that ends with an error when nothing is in its way', () => {
    assert.equal(verdictOf(search, paid(201, 500)), 'violated: answer-not-repeated');
  });

  it('says what is wrong with a 201 that names another charge', () => {
    const script = paid(201);
    script.operation([50, 60], 'balancer', 'pay', payment, { reply: { status: 201, body: { charge: '7' } } });
    assert.match(search.check(script.events).sentence.en, /does not name that charge/);
  });

  /** The verdict on a payment that is charged, and one more request that is answered with `status`. */
  function beside(other: Partial<typeof payment>, status: number, span: [number, number] = [50, 60]): string {
    const script = paid(201);
    script.operation(span, 'balancer', 'pay', { ...payment, ...other }, { reply: { status, body: { charge: '1' } } });
    return verdictOf(search, script);
  }

  it('wants a refusal for a key that comes for another order', () => {
    assert.equal(beside({ order: 'order-2' }, 422), 'holds: idempotent');
    assert.equal(beside({ order: 'order-2' }, 201), 'violated: reused-key-accepted');
  });

  it('lets either of two requests have a key, unless the first was answered before the second came', () => {
    assert.equal(beside({ amount: 1 }, 422, [8, 30]), 'holds: idempotent');
    assert.equal(beside({ amount: 1 }, 201, [8, 30]), 'violated: reused-key-accepted');
    assert.equal(beside({ amount: 1 }, 422, [6, 8]), 'violated: wrong-amount');
  });

  it('wants 402 where there is not enough money, and only there', () => {
    const dear = { key: 'key-2', order: 'order-2', amount: 20_000 };
    assert.equal(beside(dear, 402), 'holds: idempotent');
    assert.equal(beside(dear, 504), 'violated: answer-not-repeated');
    assert.equal(beside(dear, 201), 'violated: false-success');
    assert.equal(beside({ ...dear, amount: 1 }, 402), 'violated: never-succeeded');
  });
});

describe('a search of Consul', () => {
  const twoLeaders = scenarioOf(capConsul, 'two-leaders');

  /** consul-1 is cut off from 20 to 50 ms, and its client is asked. */
  function asked(span: [number, number], reply: object): string | undefined {
    const script = new ServicesScript();
    script.fault(20, 'cut', 'consul-1');
    script.fault(50, 'cut', 'consul-1', 'end');
    script.operation(span, 'client-1', 'lookup', {}, { reply });
    return twoLeaders.check?.(script.events)?.name;
  }

  it('blames an address that a server gives while it is cut off', () => {
    assert.equal(asked([30, 40], { address: 'here' }), 'read-without-majority');
  });

  it('does not blame one that the others may have vouched for, nor that nobody knows', () => {
    assert.equal(asked([10, 30], { address: 'here' }), undefined);
    assert.equal(asked([30, 60], { address: 'here' }), undefined);
    assert.equal(asked([30, 40], { unknown: 'No cluster leader' }), undefined);
  });
});

describe('a search of two-phase commit', () => {
  /** A promise at 10 ms, the last recovery from 20 on, and what the server says after it. */
  function afterRecovery(said: object | null): string {
    const script = new ServicesScript();
    script.operation([1, 15], 'coordinator', 'order', { id: 'order-1' });
    script.state(10, 'orders', 'prepared/order-1:orders', { gid: 'order-1:orders' }, { cause: 'prepared' });
    script.operation([20, 30], 'standby', 'recover', {});
    script.state(40, 'orders', 'prepared/order-1:orders', said, { cause: said ? 'seen' : 'aborted' });
    return verdictOf(twoPhaseCommit.search ?? assert.fail(), script);
  }

  it('calls left open what the last recovery has left, and not what it has ended', () => {
    assert.equal(afterRecovery({ gid: 'order-1:orders' }), 'violated: left-open');
    assert.doesNotMatch(afterRecovery(null), /violated/);
  });
});
