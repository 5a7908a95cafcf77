import assert from 'node:assert/strict';
import { mkdir, stat, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { run } from '../../scripts/setup/run-command.ts';
import { installZooKeeperAddon } from '../../scripts/setup/zookeeper-addon.ts';
import { addonFolder } from '../../src/common/platform/node/zookeeper-addon.ts';
import { diagnose } from '../../src/servers/runtimes/doctor.ts';
import { scratchFolder } from '../support/scratch-folder.ts';
import { withEnvironment } from '../support/with-environment.ts';
import { settingsFor } from './support/runtimes.ts';

describe('a cached ZooKeeper addon that does not load', function () {
  this.timeout(600_000);
  const scratch = scratchFolder();

  function withBrokenAddon(work: (addon: string) => Promise<void>): Promise<void> {
    return withEnvironment({ DISTRIBUTED_LAB_CACHE: scratch.path('cache') }, async () => {
      const addon = join(addonFolder(), 'node_modules', 'zookeeper');
      await mkdir(addon, { recursive: true });
      await writeFile(join(addon, 'index.node'), 'not a shared library');
      await work(addon);
    });
  }

  it('is not reported as the client in use', () =>
    withBrokenAddon(async () => {
      const findings = await diagnose(settingsFor('processes'));
      assert.match(findings.find(({ id }) => id === 'zookeeper-client')?.text.en ?? '', /pure JavaScript/);
    }));

  it('is rebuilt once, even if npm is configured with other Node headers', () =>
    withBrokenAddon(async (addon) => {
      await withEnvironment({ npm_config_nodedir: scratch.path('other-node') }, installZooKeeperAddon);
      assert.match(await run(process.execPath, ['--print', 'typeof require(process.argv[1])', addon]), /^function/);
      const built = await stat(addon);
      await installZooKeeperAddon();
      assert.equal((await stat(addon)).mtimeMs, built.mtimeMs);
    }));
});
