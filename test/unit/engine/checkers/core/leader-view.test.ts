import assert from 'node:assert/strict';
import type { HistoryEvent } from '../../../../../src/common/protocol/history.ts';
import { byLeader } from '../../../../../src/engine/checkers/core/leader-view.ts';

const promotion = { type: 'fault', fault: 'promote', phase: 'begin', target: 'replica' };
const state = (service, owner, cause = 'set') => ({ type: 'state', service, owner, cause });
const owners = (...events) =>
  byLeader(events as HistoryEvent[], ['primary', 'replica']).flatMap((one) => (one.type === 'state' ? one.owner : []));

describe("the leader's view of a history", () => {
  it('keeps a lock that the old leader granted while the promotion was in progress', () => {
    assert.deepEqual(owners(promotion, state('primary', 'B'), state('replica', 'C')), ['B', 'C']);
  });

  it("omits a follower's copies and whatever remains on the old leader", () => {
    assert.deepEqual(owners(state('replica', 'A'), promotion, state('primary', 'B', 'seen')), []);
    assert.deepEqual(owners(promotion, state('replica', 'C'), state('primary', 'B')), ['C']);
  });
});
