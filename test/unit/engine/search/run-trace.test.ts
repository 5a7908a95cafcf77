import assert from 'node:assert/strict';
import type { PlannedFault } from '../../../../src/engine/search/fault-schedule.ts';
import { type ObservedRun, outcomeOf } from '../../../../src/engine/search/run-trace.ts';

const at = {
  process: 'A',
  during: 'acquire',
  side: 'before',
  operation: 'redis.set',
  service: 'redis',
  command: 'SET',
} as const;
const from = { when: 'crash-point', process: 'A', nth: 1, at } as const;
const began = (fault: string, target: string): object => ({ type: 'fault', phase: 'begin', fault, target, at });

function outcome(faults: readonly PlannedFault[], ...events: object[]): string {
  return outcomeOf(faults, { verdict: { outcome: 'holds' }, events } as unknown as ObservedRun).outcome;
}

describe('the outcome of a fault case in a passing run', () => {
  const pause = { kind: 'stop', target: 'A', from } as const;
  const paused = began('stop', 'A');

  it('requires the code to receive the injected server error', () => {
    const faults = [{ kind: 'reject', target: 'A>redis', from, error: 'OOM' }] as const;
    const sent = { type: 'invoke', op: 0, time: 0, process: 'A', operation: 'redis.set', service: 'redis' };
    const armed = began('reject', 'A>redis');
    assert.equal(outcome(faults, armed), 'unreached');
    assert.equal(outcome(faults, armed, sent, { ...sent, type: 'fail', error: 'Connection is closed.' }), 'unreached');
    const error = "OOM command not allowed when used memory > 'maxmemory'.";
    assert.equal(outcome(faults, armed, sent, { ...sent, type: 'fail', error }), 'holds');
  });

  it('requires a pause to occur at its own injection point', () => {
    assert.equal(outcome([pause], paused), 'holds');
    assert.equal(outcome([pause], { ...paused, at: { ...at, operation: 'redis.get' } }), 'unreached');
  });

  it('does not mistake the wait before a first fault for a second fault', () => {
    const faults = [{ ...pause, kind: 'kill' }, pause] as const;
    assert.equal(outcome(faults, paused, began('kill', 'A')), 'unreached');
    assert.equal(outcome(faults, paused, began('kill', 'A'), paused), 'holds');
  });
});
