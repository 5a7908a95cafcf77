/** The launcher runs the built CLI, so this test belongs to a suite that waits for the build. */
import assert from 'node:assert/strict';
import { join } from 'node:path';
import { run } from '../../../scripts/setup/run-command.ts';
import { sampleWorkspace } from '../../../scripts/setup/sample-workspace.ts';
import { scratchFolder } from '../../support/scratch-folder.ts';

describe('the launcher in the sample workspace', function () {
  this.timeout(120_000);
  const home = scratchFolder();

  it('resolves dlab locally for npx, also in a subfolder', async () => {
    const folder = sampleWorkspace(home.path('.'), home.path('cache'), 'en');
    const env = { npm_config_cache: home.path('npm'), npm_config_offline: 'true', npm_config_yes: 'false' };
    for (const cwd of [folder, join(folder, 'shop')]) {
      assert.match(await run('npx', ['dlab', '--help'], { cwd, env }), /inspect <url>/);
    }
  });
});
