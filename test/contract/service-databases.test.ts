import { releaseAll } from '../../src/servers/runtimes/cleanup/sweep.ts';
import { checkServiceDatabases } from '../support/app/service-databases.ts';
import { quickSubset } from '../support/full-suite.ts';

describe("services' own databases", function () {
  this.timeout(120_000);
  after(releaseAll);
  const pairs = [
    ['mariadb', 'postgres'],
    ['postgres', 'postgres'],
    ['postgres', 'mariadb'],
    ['mariadb', 'mariadb'],
  ] as const;
  for (const [main, other] of quickSubset(pairs))
    it(`are prepared, compared and reset on ${main} and ${other}`, () => checkServiceDatabases(main, other));
});
