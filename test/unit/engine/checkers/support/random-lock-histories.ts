/**
 * Generates small histories of one lock with many edge cases: equal times, adjacent leases, kills and lost responses.
 */
import fc from 'fast-check';
import type { HistoryEvent, Unrecorded } from '../../../../../src/common/protocol/history.ts';

export const key = 'lock:order-42';

const move = fc.record({
  process: fc.constantFrom('A', 'B', 'C'),
  act: fc.oneof(
    { weight: 8, arbitrary: fc.constantFrom('acquire', 'ok', 'ok') },
    { weight: 3, arbitrary: fc.constant('release') },
    { weight: 4, arbitrary: fc.constantFrom('fail', 'info', 'kill', 'exit', 'start', 'undo kill', 'noise') },
  ),
  /** Time since the previous event. */
  pause: fc.constantFrom(0, 0, 1, 1, 2, 5),
  lease: fc.option(fc.integer({ min: 0, max: 8 }), { freq: 2 }),
});
type Move = typeof move extends fc.Arbitrary<infer M> ? M : never;

/** Generates a short random history. The only constraint is that each process performs one operation at a time. */
export const smallHistory: fc.Arbitrary<HistoryEvent[]> = fc.array(move, { maxLength: 14, size: 'max' }).map(run);

function run(moves: readonly Move[]): HistoryEvent[] {
  const events: HistoryEvent[] = [];
  const open = new Map<string, { op: number; since: number }>();
  let time = 0;
  let op = 0;
  const add = (event: Unrecorded): void => void events.push({ ...event, index: events.length });
  for (const { process, act, pause, lease } of moves) {
    time += pause;
    const acquiring = open.get(process);
    if (act === 'acquire') {
      // If the process has a pending `acquire` call, that call is abandoned and never completes.
      open.set(process, { op, since: time });
      add({ type: 'invoke', time, process, operation: 'acquire', op: op++, key });
    } else if (act === 'ok' || act === 'fail' || act === 'info') {
      const request = acquiring ?? { op, since: time };
      if (acquiring === undefined) add({ type: 'invoke', time, process, operation: 'acquire', op: op++, key });
      open.delete(process);
      const granted = act === 'ok' && lease !== null ? { lease: { from: request.since, length: lease } } : {};
      add({ type: act, time, process, operation: 'acquire', op: request.op, key, ...granted });
    } else if (act === 'release') {
      add({ type: 'invoke', time, process, operation: 'release', op, key });
      add({ type: lease === null ? 'ok' : 'fail', time, process, operation: 'release', op: op++, key });
    } else if (act === 'kill' || act === 'undo kill') {
      const phase = act === 'kill' ? 'begin' : 'end';
      add({ type: 'fault', time, fault: 'kill', phase, target: process, id: 0, by: 'scene' });
    } else if (act === 'exit' || act === 'start') {
      add({ type: 'life', time, of: process, phase: act });
    } else {
      add({ type: 'invoke', time, process, operation: 'acquire', op, key: 'lock:other' });
      add({ type: 'ok', time, process, operation: 'acquire', op: op++, key: 'lock:other' });
      add({ type: 'fault', time, fault: 'freeze', phase: 'begin', target: process, id: 1, by: 'learner' });
    }
  }
  return events;
}
