import assert from 'node:assert/strict';
import { withSandbox } from '../../../src/break-my-service/deploy/sandbox.ts';
import { runJobs } from '../../../src/break-my-service/session/jobs.ts';
import type { Text } from '../../../src/common/text/text.ts';
import { findMySql } from '../../../src/servers/mysql/executable.ts';
import { releaseAll } from '../../../src/servers/runtimes/cleanup/sweep.ts';
import { fixtureOptions } from '../../support/app/fixture-service.ts';
import { itInFullSuite } from '../../support/full-suite.ts';
import { treeOf } from '../../support/processes.ts';
import { scratchFolder } from '../../support/scratch-folder.ts';

describe('the servers of Break My Service', function () {
  this.timeout(120_000);
  const folder = scratchFolder();
  after(releaseAll);

  it('never run MariaDB in place of MySQL', async () => {
    const options = fixtureOptions(folder.path('.'), { servers: ['mysql'] });
    const started = withSandbox(options, async ({ services }) => services[0]?.version ?? '');
    if (await findMySql()) assert.doesNotMatch(await started, /MariaDB/);
    else await assert.rejects(started, { code: 'no-server-binary', message: /MySQL 8 .* Install it: .*mysql/ });
  });

  /** Kills a server at the first progress message that matches, and expects nothing but the report of its exit. */
  function killAt(moment: RegExp, program: RegExp, name: string): Promise<void> {
    let isKilled = false;
    const progress = ({ en }: Text): void => {
      const server = !isKilled && moment.test(en) && treeOf(process.pid).find(({ command }) => program.test(command));
      if (server) isKilled = process.kill(server.pid, 'SIGKILL');
    };
    const options = fixtureOptions(folder.path('.'), { servers: ['postgres', 'redis'], env: { FIXED: 1 } });
    const reported: unknown[] = [];
    const search = runJobs({ ...options, progress }, ['spend'], {
      run: async (session, scenario) => void reported.push(await session.search(scenario, { seconds: 60 })),
      failed: (_, error) => void reported.push(error),
    });
    const message = new RegExp(`^${name} exited unexpectedly \\(SIGKILL\\)`);
    return assert.rejects(search, { code: 'service-down', message }).then(() => assert.deepEqual(reported, []));
  }
  const postgres = /postgres .*-D/;

  it('report an exit during a search', () => killAt(/Testing/, postgres, 'Postgres'));
  itInFullSuite('report an exit during the preparation', () => killAt(/schema\.sql/, postgres, 'Postgres'));
  itInFullSuite('report an exit while the service starts', () =>
    killAt(/A to start|Starting.* A\b/, postgres, 'Postgres'),
  );
  itInFullSuite('report an exit during the serial runs', () => killAt(/one at a time/, /redis-server/, 'Redis'));
});
