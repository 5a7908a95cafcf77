import assert from 'node:assert/strict';
import { text } from '../../../../src/common/text/text.ts';
import { replayRounds } from '../../../../src/engine/search/failure-replay.ts';
import type { PlannedFault, Schedule } from '../../../../src/engine/search/fault-schedule.ts';

function faultAt(command: string, line: number, more: Partial<PlannedFault> = {}): PlannedFault {
  const point = { process: 'A', during: 'release', side: 'after', operation: 'query', service: 'db', command } as const;
  const from = { when: 'crash-point', process: 'A', nth: 1, at: { ...point, line: { file: 'a.ts', line } } } as const;
  return { kind: 'kill', target: 'A', from, ...more };
}

const scheduleOf = (...faults: PlannedFault[]): Schedule => ({ seed: 1, faults });

/** Returns the schedules that a replay runs, if a search of the edited code plans these rounds. */
function replayed(failed: Schedule, ...planned: Schedule[][]): Schedule[] {
  const rounds = planned.map((round) => () => round);
  return replayRounds(failed, rounds).flatMap((round) => round());
}

describe('the replay of a failure on edited code', () => {
  const [read, write] = [faultAt('SELECT', 11), faultAt('UPDATE', 12)];
  const freeze = faultAt('UPDATE', 12, { kind: 'freeze', target: 'B' });
  const first = [read, write, freeze].map((fault) => scheduleOf(fault));

  it('runs the same fault at every line that sends the command', () => {
    const again = scheduleOf(faultAt('UPDATE', 20));
    assert.deepEqual(replayed(scheduleOf(faultAt('UPDATE', 2)), [...first, again]), [scheduleOf(write), again]);
  });

  it('runs nothing if the code no longer sends the command', () => {
    assert.deepEqual(replayed(scheduleOf(faultAt('DELETE', 12)), first), []);
  });

  it('does not inject an error that the search would not inject into the edited code', () => {
    const rejection = faultAt('UPDATE', 12, { kind: 'reject', target: 'A>db', error: '40001' });
    assert.deepEqual(replayed(scheduleOf(rejection), first), []);
  });

  it('runs the first fault alone, to find the line of a fault in the recovery code', () => {
    const second = [scheduleOf(write, faultAt('DELETE', 30)), scheduleOf(write, faultAt('INSERT', 31))];
    const failed = scheduleOf(faultAt('UPDATE', 2), faultAt('DELETE', 5));
    assert.deepEqual(replayed(failed, first, second), [scheduleOf(write), second[0]]);
  });

  it('moves a pair of faults to their new lines', () => {
    const failed = scheduleOf(faultAt('SELECT', 1), faultAt('UPDATE', 2, { kind: 'freeze', target: 'B' }));
    assert.deepEqual(replayed(failed, first).at(-1), scheduleOf(read, freeze));
  });

  it('runs only the workload that failed', () => {
    const [one, other] = ['one', 'other'].map((id) => ({
      ...scheduleOf(),
      script: { id, description: text(id, id), steps: [] },
    }));
    assert.deepEqual(replayed({ ...one }, [...first, other, one]), [one]);
  });

  it('runs a random schedule or an interleaving unchanged', () => {
    const random = scheduleOf({ kind: 'kill', target: 'A', from: { when: 'sends', process: 'A', nth: 3 } });
    for (const failed of [random, { ...scheduleOf(), order: [0, 1] } as const]) {
      assert.deepEqual(replayed(failed, first), [failed]);
    }
  });
});
