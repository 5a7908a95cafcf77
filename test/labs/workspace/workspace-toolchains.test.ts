import assert from 'node:assert/strict';
import { execFileSync, spawnSync } from 'node:child_process';
import { chmod, cp, readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { root } from '../../../scripts/setup/project-paths.ts';
import { findJdk } from '../../../src/common/platform/executables/find-java.ts';
import { itInFullSuite } from '../../support/full-suite.ts';
import { scratchFolder } from '../../support/scratch-folder.ts';

describe('the clients of a workspace lab', function () {
  this.timeout(300_000);
  const { write, path } = scratchFolder();
  const lab = '.distributed-lab/order-lock';

  async function outputWith(name: string, source: string): Promise<string> {
    await cp(join(root, 'test/fixtures/workspace-lab'), path(''), { recursive: true });
    await write(`${lab}/${name}`, source);
    await write(`${lab}/lab.json`, (await readFile(path(`${lab}/lab.json`), 'utf8')).replace('naive.ts', name));
    const args = 'run order-lock --scene crash --client naive --runtime processes'.split(' ');
    const { stdout, stderr } = spawnSync(process.execPath, [join(root, 'src/cli/main.ts'), ...args], {
      cwd: path(''),
      env: { ...process.env, VIRTUAL_ENV: '', JAVA_HOME: path('jdk') },
      encoding: 'utf8',
      timeout: 240_000,
    });
    return stdout + stderr;
  }

  it("use the workspace's .venv", async () => {
    execFileSync('python3', ['-m', 'venv', '--without-pip', path('.venv')]);
    const source = 'import os, sys\nsys.exit("Running in " + os.path.basename(sys.prefix))\n';
    assert.match(await outputWith('naive.py', source), /Running in \.venv/);
  });

  itInFullSuite('use JAVA_HOME', async () => {
    const jdk = await findJdk('The test');
    await chmod(await write('jdk/bin/java', `#!/bin/sh\nexec "${jdk.path}" -Dhome=chosen "$@"\n`), 0o755);
    const body = 'System.err.println("Running in " + System.getProperty("home")); System.exit(1);';
    const source = `class Naive { public static void main(String[] args) { ${body} } }`;
    assert.match(await outputWith('Naive.java', source), /Running in chosen/);
  });
});
