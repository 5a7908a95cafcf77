import assert from 'node:assert/strict';
import { inspectedKinds } from '../../src/common/protocol/inspector/records.ts';
import { releaseAll, sweep } from '../../src/servers/runtimes/cleanup/sweep.ts';
import { containersOf } from '../contract/support/system-probes.ts';
import { isFullSuite } from '../support/full-suite.ts';
import { type TestSandbox, testSandbox, untilSnapshot } from '../support/inspector/sandbox.ts';
import { query, sandboxContract } from '../support/inspector/sandbox-contract.ts';

describe('a sandbox in containers', function () {
  this.timeout(240_000);
  const kinds = isFullSuite ? inspectedKinds : (['redis', 'postgres'] as const);
  let sandbox: TestSandbox;

  before(async () => {
    sandbox = await testSandbox(kinds, { runtime: 'containers' });
  });
  after(async () => {
    await sandbox?.close();
    await releaseAll();
  });

  sandboxContract(kinds, () => sandbox);

  it('shows the holder of a lock', async () => {
    await query(sandbox, 'redis', 'SET lock:a token NX PX 600000');
    const { locks } = await untilSnapshot(sandbox, (snapshot) => snapshot.locks.length > 0);
    assert.match(`${locks[0]?.holders[0]?.client}`, /^redis-cli/);
  });

  it('survives a sweep, and removes its containers when closed', async () => {
    await sweep();
    assert.equal((await containersOf(`test-${process.pid}`)).length, kinds.length);
    await sandbox.close();
    assert.deepEqual(await containersOf(`test-${process.pid}`), []);
  });
});

describe("a sandbox when the runtime is 'external'", function () {
  this.timeout(120_000);
  after(() => releaseAll());

  it('starts its own server', async () => {
    await using cleanup = new AsyncDisposableStack();
    const external = await testSandbox(['redis']);
    cleanup.defer(() => external.close());
    const settings = { external: { redis: external.url('redis') } };
    const sandbox = await testSandbox(['redis'], { runtime: 'external', settings });
    cleanup.defer(() => sandbox.close());
    assert.equal(await query(sandbox, 'redis', 'SET a 1'), 'OK');
    assert.deepEqual(external.inspector.snapshot().clients, []);
  });
});
