import assert from 'node:assert/strict';
import type { Unrecorded } from '../../../../src/common/protocol/history.ts';
import { type KeyOwners, type Trigger, watchFor } from '../../../../src/engine/search/triggers.ts';

const invoke = (process: string, operation = 'acquire', op = 0): Unrecorded => ({
  type: 'invoke',
  time: 0,
  process,
  operation,
  op,
  key: 'k',
});
const ok = (process: string, operation = 'acquire'): Unrecorded => ({
  type: 'ok',
  time: 0,
  process,
  operation,
  op: 0,
  key: 'k',
});
const send = (process: string): Unrecorded => ({
  type: 'invoke',
  time: 0,
  process,
  operation: 'store.set',
  op: 9,
  parent: 0,
  service: 'store',
});
/** Returns the event for an operation that another process called. */
const serve = (process: string): Unrecorded => ({
  type: 'invoke',
  time: 0,
  process,
  operation: 'add',
  op: 8,
  parent: 7,
});
const state = (owner: string | null, key = 'k'): Unrecorded => ({
  type: 'state',
  time: 0,
  service: 'store',
  key,
  value: owner,
  owner,
  left: null,
  cause: 'set',
});

/** Returns the indexes of the events at which the trigger fires. */
function at(trigger: Trigger, events: readonly Unrecorded[], owners?: KeyOwners): number[] {
  const fires = watchFor(trigger, owners);
  return events.flatMap((event, i) => (fires(event) ? [i] : []));
}

describe('a fault trigger', () => {
  it("fires the nth time a process's operation begins or succeeds, ignoring commands", () => {
    const events = [
      invoke('A'),
      invoke('B'),
      send('A'),
      ok('A'),
      invoke('A', 'release'),
      invoke('A'),
      ok('A'),
      invoke('A'),
    ];
    const acquire = { process: 'A', operation: 'acquire' };
    assert.deepEqual(at({ when: 'begins', nth: 1, ...acquire }, events), [0]);
    assert.deepEqual(at({ when: 'begins', nth: 2, ...acquire }, events), [5]);
    assert.deepEqual(at({ when: 'succeeds', nth: 2, ...acquire }, events), [6]);
    assert.deepEqual(at({ when: 'begins', nth: 4, ...acquire }, events), []);
  });

  it("fires at a process's nth command", () => {
    const events = [send('B'), send('A'), invoke('A'), serve('A'), send('A')];
    assert.deepEqual(at({ when: 'sends', process: 'A', nth: 2 }, events), [4]);
  });

  it('fires when a process is granted the key, but not when the same owner is observed again', () => {
    const events = [state('B'), state('A'), state('A'), state(null), state('A')];
    assert.deepEqual(at({ when: 'granted', process: 'A', nth: 1 }, events), [1]);
    assert.deepEqual(at({ when: 'granted', process: 'A', nth: 2 }, events), [4]);
  });

  it('fires when a process loses the key, even one acquired before watching began', () => {
    const lost: Trigger = { when: 'lost', process: 'A', nth: 1 };
    assert.deepEqual(at(lost, [state(null), state('A'), state('B'), state(null)]), [2]);
    assert.deepEqual(at(lost, [state(null)]), []);
    assert.deepEqual(at(lost, [state(null)], new Map([['store k', 'A']])), [0]);
  });

  it("fires when another process's operation succeeds", () => {
    const events = [ok('A'), invoke('B'), ok('B', 'release'), ok('B'), ok('C')];
    const others = { when: 'other-succeeds', process: 'A', operation: 'acquire' } as const;
    assert.deepEqual(at({ ...others, nth: 1 }, events), [3]);
    assert.deepEqual(at({ ...others, nth: 2 }, events), [4]);
  });

  it('tracks each key separately', () => {
    assert.deepEqual(at({ when: 'lost', process: 'A', nth: 1 }, [state('A'), state(null, 'other'), state(null)]), [2]);
  });
});
