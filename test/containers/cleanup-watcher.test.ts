import assert from 'node:assert/strict';
import { execFile, spawn } from 'node:child_process';
import { once } from 'node:events';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { nodeExecutable, nodeVersions } from '../support/node-versions.ts';
import { stillRunning, treeOf, untilNone } from '../support/processes.ts';
import { scratchFolder } from '../support/scratch-folder.ts';
import { standInImages } from '../support/servers/images.ts';

const dlab = join(import.meta.dirname, '../../dist/dlab.mjs');

async function ownedBy(pid: number, ...list: string[]): Promise<string[]> {
  const { stdout } = await promisify(execFile)('docker', [...list, '-q', '-f', `label=distributed-lab.pid=${pid}`]);
  return stdout.split('\n').filter(Boolean);
}

describe('the cleanup watcher of the built dlab', function () {
  this.timeout(300_000);
  const scratch = scratchFolder();

  for (const version of nodeVersions) {
    it(`removes containers, networks and the user's command after SIGKILL, on Node ${version}`, async () => {
      const settings = await scratch.write(
        'settings.json',
        JSON.stringify({ runtime: 'containers', images: standInImages }),
      );
      const args = [dlab, 'up', 'redis', '--settings', settings, '--', 'sh', '-c', 'sleep 300 & echo ready; wait'];
      const child = spawn(await nodeExecutable(version), args, {
        env: { ...process.env, DISTRIBUTED_LAB_CACHE: scratch.path('cache') },
        stdio: ['ignore', 'pipe', 'ignore'],
      });
      const { pid } = child;
      assert.ok(pid);
      try {
        await Promise.race([once(child.stdout, 'data'), once(child, 'exit')]);
        assert.equal((await ownedBy(pid, 'ps', '-a')).length, 1);
        const tree = treeOf(pid);
        child.kill('SIGKILL');
        await untilNone('leftover processes', 90_000, () => stillRunning(tree));
        await untilNone('leftover containers', 30_000, () => ownedBy(pid, 'ps', '-a'));
        await untilNone('leftover networks', 30_000, () => ownedBy(pid, 'network', 'ls'));
      } finally {
        child.kill();
      }
    });
  }
});
