import assert from 'node:assert/strict';
import type { Unrecorded } from '../../../../src/common/protocol/history.ts';
import { trackMinimumWork } from '../../../../src/course/workloads/locks/work-after-fault.ts';

function trackEvents(...events: readonly object[]): (process: string) => number {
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
const acquired = (process: string): object => ({ type: 'ok', process, operation: 'acquire' });
const response = (process: string, session: string): object => ({ type: 'ok', process, session });

describe('trackMinimumWork', () => {
  it('extends the work once for a client that acquired the lock while another was frozen', () => {
    const atLeast = trackEvents(freeze('A', 'begin'), acquired('B'), freeze('A', 'end'), acquired('C'));
    assert.deepEqual(['A', 'B', 'B', 'C'].map(atLeast), [0, 400, 0, 0]);
  });

  it('extends the work while another client is retrying its release, even if the fault has healed', () => {
    const release = (type) => ({ type, process: 'A', operation: 'release' });
    const lostResponse = ['begin', 'end'].map((phase) => ({
      type: 'fault',
      fault: 'hold',
      target: 'A>zookeeper',
      phase,
    }));
    const atLeast = trackEvents(release('invoke'), ...lostResponse, acquired('B'), release('ok'), acquired('C'));
    assert.deepEqual(['B', 'C'].map(atLeast), [400, 0]);
    assert.equal(trackEvents(...lostResponse, release('invoke'), acquired('B'))('B'), 0);
  });

  it("extends the work past the old session's expiration for a client that started a new session", () => {
    const atLeast = trackEvents(
      response('A', '0x1'),
      response('B', '0x2'),
      response('A', '0x3'),
      response('B', '0x2'),
      acquired('A'),
    );
    assert.deepEqual(['A', 'B'].map(atLeast), [2400, 0]);
  });
});
