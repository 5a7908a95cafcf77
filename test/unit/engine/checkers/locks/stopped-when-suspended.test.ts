import assert from 'node:assert/strict';
import type { HistoryEvent } from '../../../../../src/common/protocol/history.ts';
import { checkStoppedWhenSuspended } from '../../../../../src/engine/checkers/locks/sessions/stopped-when-suspended.ts';
import { recorded } from '../../../../support/histories/read-recording.ts';

const check = (events: readonly HistoryEvent[]) => checkStoppedWhenSuspended(events, '/order-42', 1500)?.name;

describe('checkStoppedWhenSuspended', () => {
  const { events } = recorded('zk-session-pause/naive/cut-off');

  it('fails a holder that keeps working during an outage, and accepts one that stops', () => {
    assert.equal(check(events), 'worked-while-suspended');
    assert.equal(check(recorded('zk-session-pause/reference/cut-off').events), undefined);
  });

  it('accepts work after a short outage, and by a process that was frozen', () => {
    const cut = events.find((event) => event.type === 'fault');
    assert.ok(cut);
    const unhealed = events.filter((event) => event.type !== 'fault' || event.phase === 'begin');
    assert.equal(check([...unhealed, { ...cut, phase: 'end', time: cut.time + 500e6 }]), undefined);
    assert.equal(check([...events, { ...cut, fault: 'freeze', target: 'A' }]), undefined);
  });
});
