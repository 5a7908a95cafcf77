import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { join } from 'node:path';
import { root } from '../../../../scripts/setup/project-paths.ts';

describe('client adapters written for earlier releases', function () {
  this.timeout(300_000);

  it('compile against the current patterns', () => {
    const compiler = join(root, 'node_modules', 'typescript', 'bin', 'tsc');
    const options = { encoding: 'utf8', timeout: 280_000 } as const;
    const project = join(import.meta.dirname, 'tsconfig.adapters.json');
    const { status, stdout } = spawnSync(process.execPath, [compiler, '-p', project], options);
    assert.deepEqual({ status, stdout }, { status: 0, stdout: '' });
  });
});
