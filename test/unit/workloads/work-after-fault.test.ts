import assert from 'node:assert/strict';
import type { Unrecorded } from '../../../src/protocol/history.ts';
import { trackMinimumWork } from '../../../src/workloads/locks/work-after-fault.ts';

function hearing(...events: readonly object[]): (process: string) => number {
  const listeners: ((event: Unrecorded) => void)[] = [];
  const listen = (listener: (event: Unrecorded) => void): (() => void) => {
    listeners.push(listener);
    return () => {};
  };
  const atLeast = trackMinimumWork({ listen }, { duringStall: 400, afterNewSession: 2400 });
  for (const event of events) for (const listener of listeners) listener(event as Unrecorded);
  return atLeast;
}

const freeze = (target: string, phase: string): object => ({ type: 'fault', fault: 'freeze', target, phase });
const won = (process: string): object => ({ type: 'ok', process, operation: 'acquire' });
const heard = (process: string, session: string): object => ({ type: 'ok', process, session });

describe('work in the wake of a fault', () => {
  it('is long, once, for whoever got in while another stood still', () => {
    const atLeast = hearing(freeze('A', 'begin'), won('B'), freeze('A', 'end'), won('C'));
    assert.deepEqual(['A', 'B', 'B', 'C'].map(atLeast), [0, 400, 0, 0]);
  });

  it('outlasts the session before, for whoever has begun another', () => {
    const atLeast = hearing(heard('A', '0x1'), heard('B', '0x2'), heard('A', '0x3'), heard('B', '0x2'), won('A'));
    assert.deepEqual(['A', 'B'].map(atLeast), [2400, 0]);
  });
});
