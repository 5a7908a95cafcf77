import assert from 'node:assert/strict';
import { windowLimits } from '../../../src/common/inspector/event-window.ts';
import { InspectionState } from '../../../src/common/protocol/inspector/state.ts';
import { abbreviate } from '../../../src/inspector/abbreviate.ts';
import { EventLog } from '../../../src/inspector/event-log.ts';

const client = (id: string, connections: number) => ({
  id,
  connections,
  faults: { cut: false, delayMs: 0, dropNextReply: false },
});

describe('the event log of an inspection', () => {
  it('discards old changes but keeps the records that they created', () => {
    const log = new EventLog(() => {});
    const last = 2 * windowLimits.changes;
    log.put('client', client('quiet', 1), 'seen', 0);
    for (let time = 1; time <= last; time++) log.put('client', client('busy', time), 'seen', time);
    log.flush();
    const { window } = log;
    assert.ok(window.events().length <= windowLimits.changes + 2);
    assert.deepEqual(window.at(window.from).clients, [client('quiet', 1), client('busy', window.from)]);
    assert.deepEqual(new InspectionState(window.events()).snapshot(last).clients, log.all('client'));
  });

  it('does not let commands displace changes', () => {
    const log = new EventLog(() => {});
    const connection = { server: 'redis', kind: 'redis', client: { id: 'a' }, clientPort: 1 } as const;
    log.put('client', client('a', 1), 'seen', 1);
    log.remove('client', 'a', 'seen', 2);
    for (let time = 3; time < 50_000; time++) log.command({ connection, time, operation: 'redis.get', args: [] });
    log.flush();
    assert.ok(log.window.events().length <= windowLimits.commandEvents + 2);
    assert.deepEqual(log.window.at(1).clients, [client('a', 1)]);
  });

  it('bounds large arguments and keeps small ones', () => {
    assert.deepEqual(abbreviate(['a', 1, { b: null }]), ['a', 1, { b: null }]);
    assert.ok(JSON.stringify(abbreviate(Array(10_000).fill('x'.repeat(10_000)))).length < 1000);
  });
});
