import assert from 'node:assert/strict';
import type { HistoryEvent } from '../../../src/common/protocol/history.ts';
import { isCall } from '../../../src/common/run-model/operations.ts';
import { checkReports } from '../../../src/labs/split-system/checker.ts';
import { reportsOf } from '../../../src/labs/split-system/report-history.ts';
import { recorded, recordedNames } from '../../support/histories/read-recording.ts';

/**
 * Returns a recorded run of the reference implementation with two changes. The report omits the customers, and `target`
 * freezes for the given duration after all services have responded.
 */
function withoutCustomers(target: string, seconds: number): HistoryEvent[] {
  const runs = recordedNames().filter((name) => name.startsWith('split-system/reference/'));
  const { events } =
    runs.map(recorded).find((run) => reportsOf(run.events).some(({ commands }) => commands.some(isCall))) ??
    assert.fail();
  const end = reportsOf(events).find(({ commands }) => commands.some(isCall))?.operation.completion ?? assert.fail();
  const value = (end.value as object[]).map((line) => ({ ...line, customer: null }));
  const length = seconds * 1e9;
  const freeze = { type: 'fault', fault: 'freeze', target, id: 99, by: 'scene', index: end.index } as const;
  return events.flatMap((event): HistoryEvent[] => {
    if (event.time < end.time) return [event];
    if (event !== end) return [{ ...event, time: event.time + length }];
    return [
      { ...freeze, phase: 'begin', time: end.time - 1 },
      { ...freeze, phase: 'end', time: end.time + length - 1 },
      { ...end, value, time: end.time + length },
    ];
  });
}

describe('a report that omits data that a service returned', () => {
  it('passes when the reporting process was frozen for longer than any reasonable timeout', () => {
    assert.equal(checkReports(withoutCustomers('orders', 2.5)).outcome, 'holds');
  });

  it('fails when the freeze was short or affected another process', () => {
    assert.equal(checkReports(withoutCustomers('orders', 0.4)).name, 'wrong-line');
    assert.equal(checkReports(withoutCustomers('dba', 2.5)).name, 'wrong-line');
  });
});
