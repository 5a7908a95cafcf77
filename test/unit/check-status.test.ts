import assert from 'node:assert/strict';
import { checkStatus } from '../../src/common/course/check-status.ts';
import { isSolved } from '../../src/common/course/exercise-results.ts';
import { redisLockInfo as lab } from '../support/panel/panel-views.ts';

describe("an exercise's status", () => {
  const ids = [...lab.scenes.map(({ id }) => id), 'break'];
  const all = (outcome: string) => Object.fromEntries(ids.map((id) => [id, { outcome, stale: false }]));
  const solved = { lab: lab.id, scenes: {}, hints: 0, solutionSeen: false, results: all('passed') };

  it('is solved only if the current code has passed every scene and the search', () => {
    assert.equal(checkStatus(lab, solved).label.en, 'Solved');
    for (const id of ids) {
      for (const result of [undefined, { outcome: 'passed', stale: true }, { outcome: 'failed', stale: false }]) {
        assert.ok(
          !isSolved(lab, { ...solved, scenes: { [id]: 'marked' }, results: { ...solved.results, [id]: result } }),
          id,
        );
      }
    }
    assert.ok(!isSolved(lab, undefined));
    assert.ok(!isSolved(lab, { ...solved, check: { phase: 'search' } }));
  });

  it('stays solved after a longer search, unless that search finds a failure', () => {
    const check = { phase: 'longer', count: { done: 12, total: 60 } } as const;
    assert.equal(checkStatus(lab, { ...solved, check }).label.en, 'Searching longer: 12 of 60 s');
    for (const ended of ['finished', 'canceled', 'error'] as const) {
      assert.equal(checkStatus(lab, { ...solved, check: { ...check, ended } }).state, 'solved');
    }
    const results = { ...solved.results, break: { outcome: 'failed', stale: false } };
    assert.equal(checkStatus(lab, { ...solved, results, check: { ...check, ended: 'finished' } }).state, 'failed');
  });

  it('needs a passed scene in a lab without a search', () => {
    assert.ok(isSolved({ ...lab, searched: false }, solved));
    assert.ok(!isSolved({ ...lab, searched: false }, { ...solved, results: all('untested') }));
  });
});
