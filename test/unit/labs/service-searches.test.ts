/** Tests the verdicts of the service labs' searches. Messages are drained before a history is checked. */

import assert from 'node:assert/strict';
import type { Unrecorded } from '../../../src/common/protocol/history.ts';
import { capConsul } from '../../../src/labs/cap-consul/lab.ts';
import { paymentSearch } from '../../../src/labs/idempotency/search.ts';
import { messageTableSearch } from '../../../src/labs/local-message-table/search.ts';
import { reliableMessageSearch } from '../../../src/labs/reliable-message/search.ts';
import { sagaSearch } from '../../../src/labs/saga/search.ts';
import { tccSearch } from '../../../src/labs/tcc/search.ts';
import { twoPhaseCommit } from '../../../src/labs/two-phase-commit/lab.ts';
import { scenarioOf } from '../../support/search/narrow-search.ts';
import { ServicesScript } from '../engine/checkers/support/service-history-builder.ts';

const base = { processes: [], watch: [] };

function verdictOf({ check }: Pick<ReturnType<typeof sagaSearch>, 'check'>, script: ServicesScript): string {
  const { outcome, name } = check(script.events);
  return `${outcome}: ${name}`;
}

describe('the transactional outbox search', () => {
  const search = messageTableSearch(base);

  function ordered(script: ServicesScript, at: number, number: number): void {
    script.operation([at - 1, at + 1], 'order-service', 'order', { id: `order-${number}` });
    script.state(at, 'orders', `orders/order-${number}`, { id: `order-${number}` }, { cause: 'insert' });
  }

  function withdrawn(script: ServicesScript, at: number, number: number): void {
    script.state(at, 'inventory', `withdrawal/${at}`, { order_id: `order-${number}` }, { cause: 'insert' });
  }

  it('reports a message as lost when a later message has overtaken it', () => {
    const script = new ServicesScript();
    ordered(script, 10, 1);
    ordered(script, 20, 2);
    withdrawn(script, 30, 2);
    assert.equal(verdictOf(search, script), 'violated: missing-effect');
  });

  it('requires the last message to take effect too', () => {
    const script = new ServicesScript();
    ordered(script, 10, 1);
    ordered(script, 20, 2);
    withdrawn(script, 30, 1);
    assert.equal(verdictOf(search, script), 'violated: missing-effect');
    withdrawn(script, 40, 2);
    assert.equal(verdictOf(search, script), 'holds: exactly-once');
  });
});

describe('the reliable messaging search', () => {
  const search = reliableMessageSearch(base);

  /** Builds a run in which the broker has an order's half message and sends one transaction status check. */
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

  it('fails a producer that never gives the broker a definite status', () => {
    for (const type of ['ok', 'fail', 'info'] as const)
      assert.equal(verdictOf(search, checked(type)), 'violated: missing-effect');
  });

  it('fails a producer that commits an order without a message', () => {
    const script = new ServicesScript();
    script.state(10, 'orders', 'orders/order-1', { id: 'order-1' }, { cause: 'insert' });
    assert.equal(verdictOf(search, script), 'violated: missing-effect');
  });
});

describe('the TCC search', () => {
  const search = tccSearch(base);

  /** Builds a run in which every service except the account service has confirmed an order. */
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

  it('fails an account service that responds to Confirm with an error', () => {
    assert.equal(verdictOf(search, confirmed('fail')), 'violated: half-done');
  });

  it("is inconclusive when the service's response was lost", () => {
    assert.equal(verdictOf(search, confirmed('info')), 'unknown: still-under-way');
  });

  it('fails a service that deducts more than it reserved, even while other work is in progress', () => {
    const script = confirmed('info');
    script.state(70, 'accounts', 'account/ann', { owner: 'ann', balance: 12_500, reserved: -2500 });
    assert.equal(verdictOf(search, script), 'violated: reservation-overdrawn');
  });
});

describe('the saga search', () => {
  const search = sagaSearch(base);

  /** Builds a run in which an order is opened, and the coordinator's next `unanswered` calls receive no response. */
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

  it('fails a coordinator that gives up too early', () => {
    assert.equal(verdictOf(search, opened(1, 900)), 'violated: left-open');
  });

  it('is inconclusive when the coordinator is still retrying', () => {
    assert.equal(verdictOf(search, opened(1)), 'unknown: still-under-way');
  });

  /** Builds a run in which the coordinator gives up after ten attempts, and the log row has the given state. */
  function givenUp(state?: string): ServicesScript {
    const script = opened(10, 900);
    if (state) script.state(800, 'orders', 'saga_log/order-1', { id: 'order-1', state });
    return script;
  }

  it('lets the coordinator leave an order for an operator after ten attempts, if the log shows it as unfinished', () => {
    assert.equal(verdictOf(search, givenUp('compensating')), 'holds: left-for-operator');
    assert.equal(verdictOf(search, givenUp('rejected')), 'violated: left-open');
    assert.equal(verdictOf(search, givenUp()), 'violated: left-open');
  });

  it('still checks the other orders when one is left for an operator', () => {
    const script = givenUp('compensating');
    script.state(850, 'accounts', 'saga_step/order-2,0', { saga: 'order-2', state: 'done' });
    assert.equal(verdictOf(search, script), 'violated: half-done');
  });

  it('fails an approved order that is later rejected, even while other work is in progress', () => {
    for (const script of [opened(0, 900), opened(1)]) {
      script.state(100, 'orders', 'orders/order-1', { id: 'order-1', status: 'approved' });
      script.state(200, 'orders', 'orders/order-1', { id: 'order-1', status: 'rejected' });
      assert.equal(verdictOf(search, script), 'violated: approval-reversed');
    }
  });

  it('fails a charge for a sold-out item, even if it is refunded', () => {
    const verdictAfter = (reservation: string): string => {
      const script = new ServicesScript();
      script.operation([5, 90], 'coordinator', 'order', { id: 'order-1' }, { type: 'info' });
      script.state(10, 'accounts', 'saga_step/order-1,0', { saga: 'order-1', state: 'done' });
      script.state(20, 'inventory', 'saga_step/order-1,0', { saga: 'order-1', state: reservation });
      script.state(30, 'accounts', 'saga_step/order-1,0', { saga: 'order-1', state: 'compensated' });
      return verdictOf(search, script);
    };
    assert.equal(verdictAfter('refused'), 'violated: charged-too-early');
    assert.doesNotMatch(verdictAfter('compensated'), /violated/);
  });

  it('fails a refund that returns less than the charge', () => {
    const script = new ServicesScript();
    script.operation([5, 90], 'coordinator', 'order', { id: 'order-1', amount: 11 }, { type: 'info' });
    for (const [ms, shop] of [
      [0, 0],
      [20, 11],
    ]) {
      script.state(ms, 'accounts', 'account/ann', { balance: 100 - shop }, { transaction: `${ms}` });
      script.state(ms, 'accounts', 'account/shop', { balance: shop }, { transaction: `${ms}` });
    }
    script.state(40, 'accounts', 'saga_step/order-1,0', { saga: 'order-1', state: 'compensated' });
    assert.equal(verdictOf(search, script), 'violated: wrong-amount');
  });

  /** Returns whether the workload restarts the coordinator, and so runs its recovery, after these events. */
  async function restartsAfter(...events: readonly Partial<Unrecorded>[]): Promise<boolean> {
    const listeners: ((event: Partial<Unrecorded>) => void)[] = [];
    let restarted = false;
    const nothing = (): void => {};
    const stage = {
      client: nothing,
      listen: listeners.push.bind(listeners),
      fault: nothing,
      heal(): void {
        restarted = true;
      },
    };
    const tracker = { onRestart: nothing, waitUntilIdle: nothing, allUp: nothing };
    const driver = await search.workload?.start({ stage, tracker } as never);
    for (const event of events) for (const listener of listeners) listener(event);
    await driver?.settle?.();
    return restarted;
  }

  it('runs recovery when an order fails on a broken log connection, although no command was recorded', async () => {
    const severed = (target: string): Partial<Unrecorded> => ({ type: 'fault', fault: 'sever', target });
    const threw = { type: 'info', process: 'coordinator', operation: 'order' } as const;
    assert.equal(await restartsAfter(severed('coordinator>orders'), threw), true);
    assert.equal(await restartsAfter(severed('coordinator>orders')), false);
    assert.equal(await restartsAfter(severed('coordinator>stock-service'), threw), false);
  });
});

describe('the idempotency search', () => {
  const payment = { key: 'key-1', order: 'order-1', customer: 'ann', amount: 2500 };
  const search = paymentSearch(base);

  /** Builds a run in which the same payment is requested once for each of the given response statuses. */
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

  it('tolerates an error response that is followed by a successful retry', () => {
    assert.equal(verdictOf(search, paid(500, 201)), 'holds: idempotent');
  });

  it('fails a service whose final response is an error although no fault is active', () => {
    assert.equal(verdictOf(search, paid(201, 500)), 'violated: answer-not-repeated');
  });

  it('explains a 201 response that contains the wrong charge ID', () => {
    const script = paid(201);
    script.operation([50, 60], 'balancer', 'pay', payment, { reply: { status: 201, body: { charge: '7' } } });
    assert.match(search.check(script.events).sentence.en, /does not contain that charge's ID/);
  });

  /** Returns the verdict for a successful payment plus another request that receives `status`. */
  function withOtherRequest(other: Partial<typeof payment>, status: number, span: [number, number] = [50, 60]): string {
    const script = paid(201);
    script.operation(span, 'balancer', 'pay', { ...payment, ...other }, { reply: { status, body: { charge: '1' } } });
    return verdictOf(search, script);
  }

  it('requires a rejection when a key is reused for another order', () => {
    assert.equal(withOtherRequest({ order: 'order-2' }, 422), 'holds: idempotent');
    assert.equal(withOtherRequest({ order: 'order-2' }, 201), 'violated: reused-key-accepted');
  });

  it('lets either of two requests claim a key only if they are concurrent', () => {
    assert.equal(withOtherRequest({ amount: 1 }, 422, [8, 30]), 'holds: idempotent');
    assert.equal(withOtherRequest({ amount: 1 }, 201, [8, 30]), 'violated: reused-key-accepted');
    assert.equal(withOtherRequest({ amount: 1 }, 422, [6, 8]), 'violated: wrong-amount');
  });

  it('lets a request own its key if it committed before it returned 500', () => {
    const verdicts = [422, 201].map((status) => {
      const script = paid(500, 201);
      script.operation([42, 48], 'balancer', 'pay', { ...payment, amount: 1 }, { reply: { status, body: {} } });
      return verdictOf(search, script);
    });
    assert.deepEqual(verdicts, ['holds: idempotent', 'violated: reused-key-accepted']);
  });

  it('requires a duplicate to be declined again after a top-up', () => {
    const script = paid(201);
    const declined = { ...payment, key: 'key-2', order: 'order-2', amount: 7501 };
    script.state(5, 'accounts', 'account/bob', { balance: 1 });
    script.operation([50, 60], 'balancer', 'pay', declined, { reply: { status: 402, body: {} } });
    script.operation([61, 69], 'bank', 'topUp', { amount: 1 });
    script.operation([70, 80], 'balancer', 'pay', declined, { reply: { status: 201, body: { charge: '2' } } });
    assert.equal(verdictOf(search, script), 'violated: answer-not-repeated');
  });

  it('requires status 402 if and only if the funds are insufficient', () => {
    const expensive = { key: 'key-2', order: 'order-2', amount: 20_000 };
    assert.equal(withOtherRequest(expensive, 402), 'holds: idempotent');
    assert.equal(withOtherRequest(expensive, 504), 'violated: never-succeeded');
    assert.equal(withOtherRequest(expensive, 201), 'violated: false-success');
    assert.equal(withOtherRequest({ ...expensive, amount: 1 }, 402), 'violated: never-succeeded');
  });
});

describe('the Consul search', () => {
  const twoLeaders = scenarioOf(capConsul, 'two-leaders');

  /** Returns the verdict name for a lookup sent to consul-1, which is partitioned from 20 to 50 ms. */
  function lookupVerdict(span: [number, number], reply: object): string | undefined {
    const script = new ServicesScript();
    script.fault(20, 'cut', 'consul-1');
    script.fault(50, 'cut', 'consul-1', 'end');
    script.operation(span, 'client-1', 'lookup', {}, { reply });
    return twoLeaders.check?.(script.events)?.name;
  }

  it('fails a lookup that returns an address from a partitioned server', () => {
    assert.equal(lookupVerdict([30, 40], { address: 'here' }), 'read-without-majority');
  });

  it('accepts a lookup that may have reached a quorum, or that reports the address as unknown', () => {
    assert.equal(lookupVerdict([10, 30], { address: 'here' }), undefined);
    assert.equal(lookupVerdict([30, 60], { address: 'here' }), undefined);
    assert.equal(lookupVerdict([30, 40], { unknown: 'No cluster leader' }), undefined);
  });
});

describe('the two-phase commit search', () => {
  /**
   * Returns the verdict for a transaction that is prepared at 10 ms and has the given state after the final recovery.
   */
  function afterRecovery(finalState: object | null): string {
    const script = new ServicesScript();
    script.operation([1, 15], 'coordinator', 'order', { id: 'order-1' }, { type: 'info' });
    script.state(10, 'orders', 'prepared/order-1:orders', { gid: 'order-1:orders' }, { cause: 'prepared' });
    script.operation([20, 30], 'standby', 'recover', {});
    script.state(40, 'orders', 'prepared/order-1:orders', finalState, { cause: finalState ? 'seen' : 'aborted' });
    return verdictOf(twoPhaseCommit.search ?? assert.fail(), script);
  }

  it('reports a prepared transaction as unfinished only if the final recovery did not resolve it', () => {
    assert.equal(afterRecovery({ gid: 'order-1:orders' }), 'violated: left-open');
    assert.doesNotMatch(afterRecovery(null), /violated/);
  });
});
