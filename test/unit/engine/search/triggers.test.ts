import assert from 'node:assert/strict';
import { type KeyOwners, type Trigger, watchFor } from '../../../../src/engine/search/triggers.ts';
import type { Unrecorded } from '../../../../src/protocol/history.ts';

const ask = (process: string, operation = 'acquire', op = 0): Unrecorded => ({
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
/** What another process has asked for. */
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

/** At which of the events the moment comes. */
function at(moment: Trigger, events: readonly Unrecorded[], owners?: KeyOwners): number[] {
  const isTime = watchFor(moment, owners);
  return events.flatMap((event, i) => (isTime(event) ? [i] : []));
}

describe('a moment', () => {
  it('is the n-th time that an operation of a process begins, or succeeds; its commands are none', () => {
    const events = [ask('A'), ask('B'), send('A'), ok('A'), ask('A', 'release'), ask('A'), ok('A'), ask('A')];
    const acquire = { process: 'A', operation: 'acquire' };
    assert.deepEqual(at({ when: 'begins', nth: 1, ...acquire }, events), [0]);
    assert.deepEqual(at({ when: 'begins', nth: 2, ...acquire }, events), [5]);
    assert.deepEqual(at({ when: 'succeeds', nth: 2, ...acquire }, events), [6]);
    assert.deepEqual(at({ when: 'begins', nth: 4, ...acquire }, events), []);
  });

  it('is the n-th command of a process', () => {
    const events = [send('B'), send('A'), ask('A'), serve('A'), send('A')];
    assert.deepEqual(at({ when: 'sends', process: 'A', nth: 2 }, events), [4]);
  });

  it('is when the server gives the key to a process, not when it says so again', () => {
    const events = [state('B'), state('A'), state('A'), state(null), state('A')];
    assert.deepEqual(at({ when: 'granted', process: 'A', nth: 1 }, events), [1]);
    assert.deepEqual(at({ when: 'granted', process: 'A', nth: 2 }, events), [4]);
  });

  it('is when the key is not a process’s any more, also where it was before anybody looked', () => {
    const lost: Trigger = { when: 'lost', process: 'A', nth: 1 };
    assert.deepEqual(at(lost, [state(null), state('A'), state('B'), state(null)]), [2]);
    assert.deepEqual(at(lost, [state(null)]), []);
    assert.deepEqual(at(lost, [state(null)], new Map([['store k', 'A']])), [0]);
  });

  it('is when an operation of another succeeds', () => {
    const events = [ok('A'), ask('B'), ok('B', 'release'), ok('B'), ok('C')];
    const others = { when: 'other-succeeds', process: 'A', operation: 'acquire' } as const;
    assert.deepEqual(at({ ...others, nth: 1 }, events), [3]);
    assert.deepEqual(at({ ...others, nth: 2 }, events), [4]);
  });

  it('tells keys apart', () => {
    assert.deepEqual(at({ when: 'lost', process: 'A', nth: 1 }, [state('A'), state(null, 'other'), state(null)]), [2]);
  });
});
