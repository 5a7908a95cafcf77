import assert from 'node:assert/strict';
import { join } from 'node:path';
import { send } from '../../../src/break-my-service/deploy/traffic/http.ts';
import { CaseMap } from '../../../src/break-my-service/search/case-map.ts';
import { withAppSession } from '../../../src/break-my-service/session/session.ts';
import { readHistory } from '../../../src/common/history/read.ts';
import { freePort } from '../../../src/common/platform/free-port.ts';
import { releaseAll } from '../../../src/servers/runtimes/cleanup/sweep.ts';
import { fixtureOptions, notOverdrawn, variable } from '../../support/app/fixture-service.ts';
import { itInFullSuite } from '../../support/full-suite.ts';
import { scratchFolder } from '../../support/scratch-folder.ts';

const start = [process.execPath, join(import.meta.dirname, '../../fixtures/app/deployed.mjs')];
const scenarios = {
  pay: { together: [{ send: 'POST /pay' }], noRows: notOverdrawn, faults: ['crash'] },
  spend: { together: [{ send: 'POST /spend', times: 2 }], noRows: notOverdrawn, faults: ['pause'] },
};
const withStock = (fields, others = {}) => ({
  env: { STOCK: variable('stock.url') },
  services: { stock: { start: [...start, 'callee'], ...fields }, ...others },
});

describe('the processes of a service', function () {
  this.timeout(180_000);
  const folder = scratchFolder();
  after(releaseAll);

  function session(config, use) {
    const usual = { start, ready: undefined, servers: ['postgres'], lazy: ['postgres'], settle: '50ms', scenarios };
    return withAppSession(fixtureOptions(folder.path('.'), { ...usual, ...config }), use);
  }
  const search = (name, config) => session(config, (opened) => opened.search(name, { seconds: 1, extent: 'whole' }));

  it('runs the startup code on the data that a crash left', async () => {
    const { search: result } = await search('pay', { env: { STARTUP: 'repay' } });
    assert.equal(result.faults?.[0].kind, 'crash');
  });

  const late = { STARTUP: 'repay', STARTUP_DELAY: 300 };
  for (const [who, config] of Object.entries({ 'an instance': { env: late }, 'a callee': withStock({ env: late }) }))
    itInFullSuite(`waits for the startup work that ${who} does after it is ready`, async () => {
      assert.ok((await search('pay', { ...config, settle: undefined })).search.found);
    });

  for (const [STARTUP, usesSpare] of Object.entries({ migrate: true, load: false, lead: false, listen: false }))
    itInFullSuite(`uses ${usesSpare ? 'a' : 'no'} spare if startup code does "${STARTUP}"`, () =>
      session({ env: { STARTUP } }, async (opened) => {
        const runner = await opened.runnerFor('pay');
        runner.crashesLeft = 1;
        const { stage } = await runner.run(new CaseMap(runner).singles('crash')[0]);
        assert.equal(stage.usedSpare, usesSpare);
      }),
    );

  it('finds a race between two copies of a callee that connects on first use', async () => {
    const { search: result } = await search('spend', withStock({}));
    assert.ok(result.found);
    assert.equal(result.playbacks.failed, result.playbacks.of);
    const { parts } = (await readHistory(result.file)).history.header;
    assert.deepEqual([parts.stock, parts['stock-2']], ['named-service', 'named-service']);
  });

  itInFullSuite('runs a callee once if the file says so', async () => {
    assert.equal((await search('spend', withStock({ instances: 1 }))).search.found, false);
  });

  itInFullSuite('copies only what uses a server, and resets every copy', () => {
    const workers = [[...start, '1'], { start: [...start, '2'], instances: 1 }, [...start, '3'], [...start, '3']];
    const { services, env } = withStock({ reset: 'POST /reset' }, { memory: { start, env: { STARTUP: '' } } });
    return session({ services, workers, env: { ...env, STARTUP: 'connect' } }, async (opened) => {
      const { deployment } = await opened.runnerFor('spend');
      assert.equal(
        deployment.processes.map(({ name }) => name).join(' '),
        'stock memory stock-2 A worker worker-2 worker-3 worker-4 worker-5 B',
      );
      const resets = async (name) => (await send(deployment.named(name), { send: 'POST /reset' }, 10_000)).body;
      const count = await resets('stock');
      assert.ok(count > 1);
      assert.equal(await resets('stock-2'), count);
    });
  });

  itInFullSuite('explains a second copy that cannot start', async () => {
    const [fixed, env] = [[...start, 'fixed', String(await freePort())], { STARTUP: 'connect' }];
    for (const config of [withStock({ start: fixed, env }), { workers: [fixed], env }])
      await assert.rejects(search('spend', config), { message: /EADDRINUSE.*-2 is a second copy.*"instances": 1/s });
  });
});
