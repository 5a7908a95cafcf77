/** Tests the checks for promises that code can break while it keeps its lab's main invariant. */
import assert from 'node:assert/strict';
import { order } from '../../../src/course/workloads/messaging/stock-withdrawals.ts';
import { cap } from '../../../src/labs/cap/lab.ts';
import { idempotency } from '../../../src/labs/idempotency/lab.ts';
import { checkConsumer } from '../../../src/labs/local-message-table/consumer-checker.ts';
import { splitSystem } from '../../../src/labs/split-system/lab.ts';
import { checkOrders } from '../../../src/labs/tcc/checker.ts';
import { ServicesScript } from '../engine/checkers/support/service-history-builder.ts';

const inserted = { cause: 'insert' };

describe('the final balances', () => {
  function canceled(ann: number): string {
    const script = new ServicesScript();
    script.state(0, 'accounts', 'account/ann', { owner: 'ann', balance: 100, reserved: 0 });
    script.state(0, 'accounts', 'account/shop', { owner: 'shop', balance: 0, reserved: 0 });
    script.operation([1, 9], 'coordinator', 'order', { id: 'order-1' }, { reply: { state: 'cancelled' } });
    script.state(5, 'orders', 'orders/order-1', { id: 'order-1', customer: 'ann', amount: 25, status: 'cancelled' });
    script.state(6, 'accounts', 'account/ann', { owner: 'ann', balance: ann, reserved: 0 });
    script.state(6, 'accounts', 'account/shop', { owner: 'shop', balance: 100 - ann, reserved: 0 });
    return checkOrders(script.events).name;
  }

  it('tcc: must not include money from a canceled order', () => {
    assert.deepEqual([canceled(100), canceled(75)], ['all-or-nothing', 'wrong-balance']);
  });

  function debited(...owners: string[]): string | undefined {
    const script = new ServicesScript();
    for (const owner of ['ann', 'bob']) script.state(0, 'accounts', `account/${owner}`, { balance: 100 });
    const payment = { key: 'key-1', order: 'order-1', customer: 'ann', amount: 25 };
    script.operation([1, 9], 'balancer', 'pay', payment, { reply: { status: 201, body: { charge: '1' } } });
    script.state(5, 'accounts', 'charge/1', { id: 1, order_id: 'order-1', amount: 25 }, inserted);
    for (const owner of owners) script.state(5, 'accounts', `account/${owner}`, { balance: 75 });
    return idempotency.search?.check(script.events).name;
  }

  it("idempotency: must change only for the payment's customer", () => {
    assert.match(idempotency.search?.content?.(idempotency.services[0]?.content ?? '') ?? '', /\('bob', 10000\)/);
    const verdicts = [debited('ann'), debited('bob'), debited('ann', 'bob')];
    assert.deepEqual(verdicts, ['idempotent', 'wrong-balance', 'money-lost']);
  });
});

describe('local-message-table: a message behind a parked one', () => {
  function verdictOf(...steps: ('row' | 'insert' | 'xack')[]): string {
    const script = new ServicesScript();
    const [poison, blocked] = [order(1, 'eve', 'map'), order(2, 'eve')];
    const run = script.operation([0], 'stock-service', 'run', {});
    const send = (service: string, operation: string, value: unknown[], reply: unknown): number =>
      script.command([5, 6], run, { process: 'stock-service', service, operation }, value, { reply });
    for (const one of [poison, blocked]) script.state(1, 'orders', `orders/${one.id}`, one, inserted);
    script.state(2, 'inventory', 'inbox_trouble/eve,1', { payload: JSON.stringify(poison), parked: true }, inserted);
    const payload = JSON.stringify(blocked);
    send('broker', 'redis.xadd', ['messages', '*', 'payload', payload], '2-0');
    if (steps.includes('row')) script.state(7, 'inventory', 'inbox_trouble/eve,2', { payload }, inserted);
    if (steps.includes('insert')) send('inventory', 'postgres.query', ['INSERT INTO inbox_trouble', [payload]], {});
    if (steps.includes('xack')) send('broker', 'redis.xack', ['messages', 'stock', '2-0'], 1);
    return checkConsumer(script.events).name;
  }

  it('must be stored or stay unacknowledged', () => {
    assert.equal(verdictOf('xack'), 'blocked-message-dropped');
    for (const steps of [[], ['row', 'xack'], ['insert', 'xack']] as const)
      assert.equal(verdictOf(...steps), 'exactly-once');
  });
});

describe('cap: a lookup whose write got no response', () => {
  const registered = '/services/payments';

  /** @param commands what the lookup sends after that write, each with a successful response */
  function verdictOf(reply: object, ...commands: [operation: string, key: string][]): string | undefined {
    const script = new ServicesScript();
    script.state(0, 'zookeeper-1', registered, 'here');
    script.fault(1, 'sever', 'client-1>zookeeper-1');
    const op = script.operation([1, 90], 'client-1', 'lookup', {}, { reply });
    for (const [i, [operation, key]] of [['set', '/services'], ...commands].entries()) {
      const to = { process: 'client-1', service: 'zookeeper-1', operation: `zookeeper.${operation}` };
      script.command([10 * i + 2, 10 * i + 5], op, to, [key], { type: i === 0 ? 'info' : 'ok' });
    }
    const events = script.events.map((one) =>
      one.type === 'invoke' && Array.isArray(one.value) ? { ...one, key: one.value[0] } : one,
    );
    return cap.search?.check(events).name;
  }

  it('must not return an address from a plain read', () => {
    assert.equal(verdictOf({ address: 'here' }, ['get', registered]), 'read-without-majority');
    assert.equal(verdictOf({ unknown: 'lost' }, ['get', registered]), 'nobody-answered');
  });

  it('can repeat the write, or check whether it took effect', () => {
    for (const operation of ['set', 'get'])
      assert.equal(verdictOf({ address: 'here' }, [operation, '/services'], ['get', registered]), 'no-stale-read');
  });
});

describe('split-system: a failed report from roundTwo', () => {
  function verdictOf(link: string): string | undefined {
    const script = new ServicesScript();
    script.fault(1, 'cut', link);
    const report = script.operation([2, 5], 'orders-2', 'report', {}, { type: 'fail' });
    script.operation([6, 7], 'dba', 'truth', { report }, { reply: [] });
    return splitSystem.search?.check(script.events).name;
  }

  it('is excused only by a fault of its own process or database link', () => {
    assert.ok(splitSystem.search?.faultCases?.each.some(({ targets }) => targets?.includes('orders-2>price')));
    const verdicts = ['orders-2>price', 'orders>postgres', 'orders-2>postgres'].map(verdictOf);
    assert.deepEqual(verdicts, ['report-failed', 'report-failed', 'no-report']);
  });
});
