import assert from 'node:assert/strict';
import { twoPhaseCommit } from '../../../src/labs/two-phase-commit/lab.ts';
import { recorded } from '../../support/histories/read-recording.ts';

describe('a committed order in the search of two-phase-commit', () => {
  const { events } = recorded('two-phase-commit/reference/all-or-none');
  const { check } = twoPhaseCommit.search ?? assert.fail();
  const start = events.findIndex(({ type }) => type === 'invoke');
  const withoutUpdatesOf = (table: string) =>
    events.filter((event, i) => i < start || event.type !== 'state' || !event.key.startsWith(table));

  it('must change the stock and the balances, in addition to inserting its rows', () => {
    assert.equal(check(events).outcome, 'holds');
    for (const table of ['stock/', 'account/']) assert.equal(check(withoutUpdatesOf(table)).name, 'missing-effect');
  });
});
