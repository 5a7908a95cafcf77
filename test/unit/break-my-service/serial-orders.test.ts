import assert from 'node:assert/strict';
import { isBookkeepingKey } from '../../../src/break-my-service/search/proposals/measures.ts';
import { changesIn, labelOf } from '../../../src/break-my-service/search/serial-orders/changes.ts';
import { differenceOf } from '../../../src/break-my-service/search/serial-orders/compare.ts';
import { keyChanges } from '../../../src/break-my-service/search/serial-orders/keys.ts';

const column = (name, type = 'integer', key = undefined) => ({
  table: 't',
  name,
  quoted: name,
  type,
  key,
  generated: false,
});
const columns = [column('id', 'integer', 'primary'), column('stock'), column('status', 'text'), column('views')];
const start = [['1', '10', 'new', '0']];
const outcome = (results, ...after) => ({
  answers: results.map(([request, result]) => ({ request, result, body: '' })),
  changes: changesIn('item', columns, { before: start, after }),
});
const [ok, refused, failed] = ['success', 'refusal', 'error'].map((result) => (request) => [request, result]);
const differs = (actual, samples) =>
  differenceOf(actual, samples, () => true, false)?.mismatches.map(([a, b]) => labelOf(a ?? b));

describe('the serial orders as an oracle', () => {
  const sales = [outcome([ok(1)], ['1', '9', 'new', '1']), outcome([ok(1), ok(1)], ['1', '8', 'new', '2'])];
  const closes = [
    outcome([ok(1)], ['1', '10', 'closed', '0']),
    outcome([ok(1), refused(1)], ['1', '10', 'closed', '0']),
  ];

  it('rejects a lost amount, but not a lost view', () => {
    assert.deepEqual(differs(outcome([ok(1), ok(1)], ['1', '9', 'new', '2']), sales), ['UPDATE item.stock']);
    assert.equal(differs(outcome([ok(1), ok(1)], ['1', '8', 'new', '1']), sales), undefined);
  });

  it('allows a refusal only if it had no effect', () => {
    assert.equal(differs(outcome([ok(1), refused(1)], ['1', '9', 'new', '1']), sales), undefined);
    assert.deepEqual(differs(outcome([ok(1), refused(1)], ['1', '8', 'new', '1']), sales), ['UPDATE item.stock']);
  });

  it('takes a success without any write for a refusal', () => {
    assert.equal(differs(outcome([ok(1), [1, 'idle']], ['1', '9', 'new', '1']), sales), undefined);
  });

  it('lets two requests write a value that the second would find already set', () => {
    const closed = ['1', '10', 'closed', '0'];
    assert.equal(differs(outcome([ok(1), ok(2)], closed), [outcome([ok(1), [2, 'idle']], closed)]), undefined);
  });

  it('lets a failed request take effect wholly or not at all, or leave a state of its own', () => {
    for (const stock of ['9', '8'])
      assert.equal(differs(outcome([ok(1), failed(1)], ['1', stock, 'new', '1']), sales), undefined);
    assert.ok(differs(outcome([ok(1), failed(1)], ['1', '7', 'new', '1']), sales));
    assert.equal(differs(outcome([ok(1), failed(1)], ['1', '7', 'pending', '1']), sales), undefined);
  });

  it('lets two copies set a state, but not two different requests, and not spend an amount', () => {
    assert.equal(differs(outcome([ok(1), ok(1)], ['1', '10', 'closed', '0']), closes), undefined);
    assert.deepEqual(differs(outcome([ok(1), ok(2)], ['1', '10', 'closed', '0']), closes), []);
    const last = [outcome([ok(1), refused(1)], ['1', '0', 'new', '0'])];
    assert.deepEqual(differs(outcome([ok(1), ok(1)], ['1', '0', 'new', '0']), last), []);
  });

  it('ignores a value that differs between equal runs', () => {
    const random = ['a', 'b'].map((status) => outcome([ok(1)], ['1', '9', status, '0']));
    assert.equal(differs(outcome([ok(1)], ['1', '9', 'c', '0']), random), undefined);
  });

  it('hides IDs and times, but not a number that two rows share', () => {
    const table = [column('id', 'integer', 'primary'), column('invoice_no', 'text'), column('note', 'text')];
    const added = (...after) => changesIn('invoice', table, { before: [], after });
    const usual = added(['1', 'A1', 'at 2027-01-10 10:00:00'], ['2', 'A2', 'x']);
    assert.deepEqual(added(['8', 'A7', 'x'], ['9', 'A6', 'at 2027-01-11 09:59:59']), usual);
    assert.notDeepEqual(added(['1', 'A1', 'at 2027-01-10 10:00:00'], ['2', 'A1', 'x']), usual);
  });

  it('compares what can be spent, whatever else its name says', () => {
    const table = [column('id', 'integer', 'primary'), column('visits_left'), column('deadline')];
    const now = Math.round(Date.now() / 1000);
    const changes = changesIn('pass', table, { before: [['1', '2', `${now}`]], after: [['1', '1', `${now + 5}`]] });
    assert.deepEqual(changes.map(labelOf), ['UPDATE pass.visits_left']);
    const keys = ['auction:bid', 'tokens:balance:1', 'lock:stock:1', 'oms:orderId:20270110', 'rateLimit:1'];
    assert.deepEqual(keys.map(isBookkeepingKey), [false, false, true, true, true]);
  });

  it('compares a key that expires only if both runs leave it', () => {
    const run = (...after) => ({
      answers: [{ request: 1, result: 'success', body: '' }],
      changes: keyChanges([], after),
    });
    assert.equal(differs(run(['price:1', '5', 'expires']), [run()]), undefined);
    assert.ok(differs(run(['price:1', '5', 'expires']), [run(['price:1', '6', 'expires'])]));
    assert.ok(differs(run(['stock:1', '5', '']), [run()]));
  });
});
