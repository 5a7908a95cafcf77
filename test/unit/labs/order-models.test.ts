/** Tests where the models of the order labs promise less than linearizability. */
import assert from 'node:assert/strict';
import { shopModel } from '../../../src/course/workloads/orders/model.ts';
import { checkModel } from '../../../src/engine/checkers/core/model/check-model.ts';
import { paymentModel } from '../../../src/labs/idempotency/model.ts';
import { sagaTask } from '../../../src/labs/saga/checker.ts';
import { accountModel } from '../../../src/labs/tcc/model.ts';
import { ServicesScript } from '../engine/checkers/support/service-history-builder.ts';

function withBalance(balance: number): ServicesScript {
  const script = new ServicesScript();
  script.state(0, 'accounts', 'account/ann', { owner: 'ann', balance });
  return script;
}

describe("the shop's model", () => {
  const order = { id: 'order-1', customer: 'ann', item: 'book', quantity: 1, amount: 10 };
  const rejected = { order: 'order-1', state: 'rejected' };

  /** Judges the result of an affordable order that had no effect, after one call that ended in the given way. */
  function findingFor(reply: object, ending: Parameters<ServicesScript['command']>[4]): string | undefined {
    const script = withBalance(10);
    const op = script.operation([1, 9], 'coordinator', 'order', order, { reply });
    const to = { process: 'coordinator', service: 'account-service', operation: 'call charge' };
    script.command([2, 3], op, to, order as unknown as readonly unknown[], ending);
    return checkModel(shopModel(sagaTask), script.events)?.name;
  }

  it('allows a refusal only after a service has refused or a call has timed out', () => {
    assert.equal(findingFor(rejected, { reply: { state: 'done' } }), 'invalid-result');
    assert.equal(findingFor(rejected, { reply: { state: 'refused' } }), undefined);
    assert.equal(findingFor(rejected, { type: 'info' }), undefined);
  });

  it("allows 'pending' only after something has interfered", () => {
    assert.equal(findingFor({ state: 'pending' }, { reply: { state: 'refused' } }), 'invalid-result');
    assert.equal(findingFor({ state: 'pending' }, { type: 'info' }), undefined);
  });

  it("requires an outcome and the order's ID even after a timeout", () => {
    for (const reply of [{ state: 'rejected' }, { ...rejected, state: 'compensated' }])
      assert.equal(findingFor(reply, { type: 'info' }), 'invalid-result');
  });
});

describe("the account service's model", () => {
  const messageFor = (id: string) => ({ branch: id, request: { id, customer: 'ann', amount: 10 } });

  /** Judges requests in sequence, such as 'try a tried'. Each is for the whole balance. */
  function findingFor(...requests: string[]): string | undefined {
    const script = withBalance(10);
    for (const [i, request] of requests.entries()) {
      const [name = '', id, state] = request.split(' ');
      script.operation([2 * i + 1, 2 * i + 2], 'account-service', name, messageFor(id), { reply: { state } });
    }
    return checkModel(accountModel, script.events)?.name;
  }

  it('lets a refusal stand or not once the money is available', () => {
    const freed = ['try a tried', 'try b refused', 'cancel a cancelled'];
    assert.deepEqual(
      ['try b refused', 'try b tried', 'try c refused'].map((last) => findingFor(...freed, last)),
      [undefined, undefined, 'needless-refusal'],
    );
  });

  it('lets a Cancel close its branch before it releases the money', () => {
    const script = withBalance(10);
    for (const [span, name, id, state] of [
      [[1, 2], 'try', 'a', 'tried'],
      [[3, 9], 'cancel', 'a', 'cancelled'],
      [[4, 5], 'try', 'a', 'cancelled'],
      [[6, 7], 'try', 'b', 'refused'],
    ] as const)
      script.operation(span, 'account-service', name, messageFor(id), { reply: { state } });
    assert.equal(checkModel(accountModel, script.events), undefined);
  });

  it('takes an error from the first Try for a refusal', () => {
    const findings = [10, 9].map((balance) => {
      const script = withBalance(balance);
      script.operation([1, 2], 'account-service', 'try', messageFor('a'), { type: 'info', error: 'locked' });
      return checkModel(accountModel, script.events)?.name;
    });
    assert.deepEqual(findings, ['needless-refusal', undefined]);
  });

  it("lets a late Try return 'tried' only if the branch has had a reservation", () => {
    assert.equal(findingFor('try a tried', 'cancel a cancelled', 'try a tried'), undefined);
    assert.equal(findingFor('try a tried', 'confirm a confirmed', 'try a confirmed'), undefined);
    assert.equal(findingFor('cancel a cancelled', 'try a tried'), 'invalid-result');
  });
});

describe('the model of an idempotent payment', () => {
  /** A payment that Ann cannot afford until a top-up meets a request that reuses its key. */
  function findingFor(rivalAt: number): string | undefined {
    const script = withBalance(0);
    const payment = { key: 'key-1', order: 'order-1', customer: 'ann', amount: 10 };
    const reply = { status: 201, body: { charge: '1' } };
    script.state(0, 'accounts', 'account/bob', { owner: 'bob', balance: 10 });
    script.operation([rivalAt, rivalAt + 1], 'balancer', 'pay', { ...payment, amount: 5 }, { reply: { status: 422 } });
    script.operation([3, 20], 'balancer', 'pay', payment, { reply });
    script.operation([8, 9], 'bank', 'topUp', { amount: 10 });
    script.state(9, 'accounts', 'account/bob', { owner: 'bob', balance: 0 });
    return checkModel(paymentModel, script.events)?.name;
  }

  it('lets a request claim its key before it is charged, but not before it arrives', () => {
    assert.deepEqual([5, 1].map(findingFor), [undefined, 'invalid-result']);
  });
});
