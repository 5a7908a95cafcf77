import assert from 'node:assert/strict';
import { describe, it } from 'mocha';
import type { HistoryEvent } from '../../../src/protocol/history.ts';
import { withMoney } from '../../../webview/model/money.ts';

const fields = ['amount', 'account.reserved'];

function row(key: string, value: object): HistoryEvent {
  const state = { service: 'accounts', owner: null, left: null, cause: 'seen' } as const;
  return { type: 'state', index: 0, time: 0, key, value: JSON.stringify(value), ...state };
}

describe('money in the panel', () => {
  const rowSaid = (key: string, value: object): unknown => {
    const said = withMoney(row(key, value), fields);
    return said.type === 'state' && JSON.parse(said.value ?? '');
  };

  it('is said as people say it, in the rows that hold it', () => {
    assert.deepEqual(rowSaid('account/ann', { owner: 'ann', reserved: 7500 }), { owner: 'ann', reserved: '75.00' });
    assert.deepEqual(rowSaid('stock/book', { item: 'book', reserved: 3 }), { item: 'book', reserved: 3 });
    assert.deepEqual(rowSaid('log/1', { request: { amount: -123456 } }), { request: { amount: '-1,234.56' } });
  });

  it('is said so in messages, and stays as it was sent in statements', () => {
    const message = { type: 'invoke', index: 0, time: 0, op: 1, process: 'shop', value: [{ amount: 2500 }] } as const;
    const sent = (operation: string): unknown => {
      const said = withMoney({ ...message, operation }, fields);
      return said.type === 'invoke' && said.value;
    };
    assert.deepEqual(sent('pay'), [{ amount: '25.00' }]);
    assert.deepEqual(sent('postgres.query'), [{ amount: 2500 }]);
  });

  it('is left alone in a lab that names none', () => {
    const event = row('account/ann', { amount: 2500 });
    assert.equal(withMoney(event), event);
  });
});
