/** Tests where the models of the order labs promise less than linearizability. */
import assert from 'node:assert/strict';
import { shopModel } from '../../../src/course/workloads/orders/model.ts';
import { checkModel } from '../../../src/engine/checkers/core/model/check-model.ts';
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
  /** Judges requests in sequence, such as 'try a tried'. Each is for the whole balance. */
  function findingFor(...requests: string[]): string | undefined {
    const script = withBalance(10);
    for (const [i, request] of requests.entries()) {
      const [name = '', id, state] = request.split(' ');
      const message = { branch: id, request: { id, customer: 'ann', amount: 10 } };
      script.operation([2 * i + 1, 2 * i + 2], 'account-service', name, message, { reply: { state } });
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

  it("lets a late Try return 'tried' only if the branch has had a reservation", () => {
    assert.equal(findingFor('try a tried', 'cancel a cancelled', 'try a tried'), undefined);
    assert.equal(findingFor('try a tried', 'confirm a confirmed', 'try a confirmed'), undefined);
    assert.equal(findingFor('cancel a cancelled', 'try a tried'), 'invalid-result');
  });
});
