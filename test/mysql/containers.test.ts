import assert from 'node:assert/strict';
import { freePort } from '../../src/common/platform/free-port.ts';
import { releaseAll } from '../../src/servers/runtimes/cleanup/sweep.ts';
import { type TestSandbox, testSandbox } from '../support/inspector/sandbox.ts';
import { query } from '../support/inspector/sandbox-contract.ts';
import { standInImages } from '../support/servers/images.ts';

describe('MySQL in a container', () => {
  let sandbox: TestSandbox;
  afterEach(() => sandbox?.close());
  after(releaseAll);

  it('starts, and keeps its data across a restart', async () => {
    sandbox = await testSandbox(['mysql'], { runtime: 'containers' });
    assert.match(String(sandbox.inspector.snapshot().servers[0]?.version), /^8\.4\.\d+$/);
    assert.deepEqual(sandbox.inspector.snapshot().servers[0]?.limitations, []);
    await query(sandbox, 'mysql', 'CREATE TABLE kept AS SELECT 42 AS n');
    await sandbox.inject({ kind: 'restart', server: 'mysql' });
    assert.equal(await query(sandbox, 'mysql', 'SELECT n FROM kept'), '42');
  });

  for (const kind of ['mysql', 'mariadb'] as const)
    it(`lets ${kind} ignore the case of table names, also after a restart`, async () => {
      const settings = { sandbox: { lowerCaseTableNames: true } };
      sandbox = await testSandbox([kind], { runtime: 'containers', settings });
      await query(sandbox, kind, 'CREATE TABLE qrtz_locks AS SELECT 42 AS n');
      await sandbox.inject({ kind: 'restart', server: kind });
      assert.equal(await query(sandbox, kind, 'SELECT n FROM QRTZ_LOCKS'), '42');
    });

  it("uses MariaDB's image, and says so, if its own cannot be pulled", async () => {
    const images = { ...standInImages, mysql: `127.0.0.1:${await freePort()}/mysql:8.4` };
    sandbox = await testSandbox(['mysql'], { runtime: 'containers', settings: { images } });
    assert.match(String(sandbox.notices[0]?.en), /^MariaDB [\d.]+ is used in place of MySQL/);
    assert.deepEqual(
      sandbox.inspector.snapshot().servers[0]?.limitations.map(({ code }) => code),
      ['fallback'],
    );
  });
});
