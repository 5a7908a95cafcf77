import assert from 'node:assert/strict';
import { checkReports } from '../../support/app/report-cases/group.ts';
import { reportCases, storedRuns } from '../../support/app/stored-runs.ts';

describe('the report of a stored run', () => {
  const runs = storedRuns();

  for (const group of reportCases) it(group.title, () => checkReports(group, runs[group.title]));

  it('leaves the run unchanged', () => assert.deepEqual(runs, storedRuns()));
});
