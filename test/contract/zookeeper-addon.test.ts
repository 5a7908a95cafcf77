import assert from 'node:assert/strict';
import { mkdir, readdir, stat, writeFile } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import manifest from '../../package.json' with { type: 'json' };
import { root } from '../../scripts/setup/project-paths.ts';
import { run } from '../../scripts/setup/run-command.ts';
import { addonFolder, addonPackage, addonVersion, loadAddon } from '../../src/common/platform/node/zookeeper-addon.ts';
import { buildZooKeeperAddon } from '../../src/engine/toolchains/zookeeper-addon.ts';
import { diagnose } from '../../src/servers/runtimes/doctor.ts';
import { itInFullSuite } from '../support/full-suite.ts';
import { scratchFolder } from '../support/scratch-folder.ts';
import { withEnvironment } from '../support/with-environment.ts';
import { allowNativeDriver } from '../support/zookeeper-driver.ts';
import { settingsFor } from './support/runtimes.ts';

describe('the native ZooKeeper driver', function () {
  this.timeout(600_000);
  allowNativeDriver();
  const scratch = scratchFolder();
  const withEmptyCache = (work, variables = {}) =>
    withEnvironment({ DISTRIBUTED_LAB_CACHE: scratch.path('cache'), ...variables }, work);
  const build = () =>
    run(process.execPath, [join(root, 'src/cli/main.ts'), 'doctor', '--build-zookeeper', '--locale', 'en']);

  async function damageAddon() {
    await mkdir(addonPackage(addonFolder()), { recursive: true });
    await writeFile(join(addonPackage(addonFolder()), 'index.node'), 'not a shared library');
  }

  it('is declared as a dependency that npm does not install', () => {
    assert.equal(manifest.peerDependencies['zookeeper-addon'], `npm:zookeeper@${addonVersion}`);
    assert.ok(manifest.peerDependenciesMeta['zookeeper-addon'].optional);
  });

  it('is used once it has been built, and is not built again', async () => {
    const built = await stat(addonFolder());
    assert.match(await build(), /native driver, zookeeper [\d.]+, because it has been built for Node/);
    assert.equal((await stat(addonFolder())).mtimeMs, built.mtimeMs);
  });

  it('is reported as missing or damaged, with the command that builds it', () =>
    withEmptyCache(async () => {
      assert.match(loadAddon().reason.en, /has not been built for Node/);
      await damageAddon();
      const finding = (await diagnose(settingsFor('processes'))).find(({ id }) => id === 'zookeeper-client');
      assert.match(finding.text.en, /pure JavaScript .* because the native driver does not load/);
      assert.equal(finding.fix, 'dlab doctor --build-zookeeper');
    }));

  it('names a missing build tool and leaves nothing in the cache', () =>
    withEmptyCache(
      async () => {
        await assert.rejects(
          buildZooKeeperAddon(() => {}, new AbortController().signal),
          { code: 'no-builder', message: /npm/ },
        );
        assert.deepEqual(await readdir(dirname(addonFolder())), []);
      },
      { PATH: scratch.path('empty') },
    ));

  itInFullSuite('replaces a damaged build, even if npm is configured with other Node headers', () =>
    withEmptyCache(
      async () => {
        await damageAddon();
        assert.match(await build(), /with the native driver/);
      },
      { npm_config_nodedir: scratch.path('other-node') },
    ),
  );
});
