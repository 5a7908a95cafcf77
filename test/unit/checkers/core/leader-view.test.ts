import assert from 'node:assert/strict';
import { byLeader } from '../../../../src/checkers/core/leader-view.ts';
import type { HistoryEvent } from '../../../../src/protocol/history.ts';

const pair = ['primary', 'replica'];

function state(service: string, value: string, index: number): HistoryEvent {
  return { type: 'state', index, time: index, service, key: 'k', value, owner: null, left: null, cause: 'set' };
}

describe('byLeader', () => {
  it('follows the current leader across a promotion, and keeps the states of servers outside the group', () => {
    const promoted = {
      type: 'fault',
      index: 3,
      time: 3,
      fault: 'promote',
      target: 'replica',
      id: 0,
      by: 'scene',
    } as const;
    const events: HistoryEvent[] = [
      state('primary', 'a', 0),
      state('replica', 'a', 1),
      state('postgres', 'x', 2),
      { ...promoted, phase: 'begin' },
      state('replica', 'b', 4),
      state('primary', 'old', 5),
      { ...promoted, index: 6, phase: 'end' },
      state('primary', 'c', 7),
    ];
    const values = byLeader(events, pair).flatMap((event) => (event.type === 'state' ? event.value : []));
    assert.deepEqual(values, ['a', 'x', 'b', 'c']);
  });
});
