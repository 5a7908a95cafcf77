import assert from 'node:assert/strict';
import { describe, it } from 'mocha';
import type { HistoryEvent } from '../../../src/common/protocol/history.ts';
import { withMoney } from '../../../webview/model/money.ts';

const fields = ['amount', 'account.reserved'];

function row(key: string, value: object): HistoryEvent {
  const state = { service: 'accounts', owner: null, left: null, cause: 'seen' } as const;
  return { type: 'state', index: 0, time: 0, key, value: JSON.stringify(value), ...state };
}

describe('money in the panel', () => {
  const formattedRow = (key: string, value: object): unknown => {
    const formatted = withMoney(row(key, value), fields);
    return formatted.type === 'state' && JSON.parse(formatted.value ?? '');
  };

  it('is formatted as a decimal amount in the declared columns', () => {
    assert.deepEqual(formattedRow('account/ann', { owner: 'ann', reserved: 7500 }), {
      owner: 'ann',
      reserved: '75.00',
    });
    assert.deepEqual(formattedRow('stock/book', { item: 'book', reserved: 3 }), { item: 'book', reserved: 3 });
    assert.deepEqual(formattedRow('log/1', { request: { amount: -123456 } }), { request: { amount: '-1,234.56' } });
  });

  it('is formatted in messages, but not in SQL statements', () => {
    const message = { type: 'invoke', index: 0, time: 0, op: 1, process: 'shop', value: [{ amount: 2500 }] } as const;
    const sent = (operation: string): unknown => {
      const formatted = withMoney({ ...message, operation }, fields);
      return formatted.type === 'invoke' && formatted.value;
    };
    assert.deepEqual(sent('pay'), [{ amount: '25.00' }]);
    assert.deepEqual(sent('postgres.query'), [{ amount: 2500 }]);
  });

  it('is not formatted in a lab that declares no money fields', () => {
    const event = row('account/ann', { amount: 2500 });
    assert.equal(withMoney(event), event);
  });
});
