/** Installs pinned Python packages for tests. */
import { createHash } from 'node:crypto';
import { existsSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { makeFolder } from '../../../scripts/setup/npm-packages.ts';
import { run } from '../../../scripts/setup/run-command.ts';
import { cacheFolder } from '../../../src/common/platform/files/cache-folder.ts';

/** Installs the requirements into a cache folder, once for each version of `python3`, and returns it for PYTHONPATH. */
export async function pythonPackages(requirements: string): Promise<string> {
  const key = `${await run('python3', ['--version'])}${readFileSync(requirements, 'utf8')}`;
  const folder = join(cacheFolder(), 'python-packages', createHash('sha256').update(key).digest('hex').slice(0, 16));
  if (existsSync(folder)) return folder;
  await makeFolder(folder, async (target) => {
    const args = ['-m', 'pip', 'install', '--no-compile', '--target', target, '--requirement', requirements];
    await run('python3', args, { limit: 10 * 60_000 });
  });
  return folder;
}
