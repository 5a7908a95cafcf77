import { releaseAll } from '../../src/servers/runtimes/cleanup/sweep.ts';
import { checkServiceDatabases } from '../support/app/service-databases.ts';
import { quickSubset } from '../support/full-suite.ts';

describe("services' own databases with MySQL", function () {
  this.timeout(120_000);
  after(releaseAll);
  for (const other of quickSubset(['postgres', 'mysql'] as const))
    it(`are prepared, compared and reset on mysql and ${other}`, () => checkServiceDatabases('mysql', other));
});
