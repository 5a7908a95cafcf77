import assert from 'node:assert/strict';
import { checkSales } from '../../../src/labs/locks-and-transactions/checker.ts';
import { recorded } from '../../support/histories/read-recording.ts';

describe('the checker of locks-and-transactions', () => {
  it('reports a leaked lock even if closing the clients ends the wait', () => {
    const events = recorded('locks-and-transactions/session-lock/leaked-lock').events.slice(0, -1);
    const wait = events.findLast((event) => event.type === 'state' && event.key === 'waiting/shop-2');
    assert.ok(wait?.type === 'state');
    const ended = { ...wait, value: null, cause: 'over', time: wait.time + 1e8, index: events.length };
    assert.equal(checkSales([...events, ended]).name, 'lock-leaked');
  });

  it('does not report a wait for a request that is still in progress', () => {
    const { events } = recorded('locks-and-transactions/session-lock/lost-update');
    const wait = events.findIndex((event) => event.type === 'state' && event.key === 'waiting/shop-2');
    assert.ok(wait > 0);
    assert.equal(checkSales(events.slice(0, wait + 1)).outcome, 'unknown');
  });
});
