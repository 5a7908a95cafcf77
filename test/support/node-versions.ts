/** Installs the supported Node versions for testing. The executables come from the `node` package on npm. */
import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { makeFolder, npm } from '../../scripts/setup/npm-packages.ts';
import { cacheFolder } from '../../src/common/platform/files/cache-folder.ts';
import { isFullSuite } from './full-suite.ts';

/**
 * The Node versions to test. By default, only the project's version is tested. The full suite also tests the oldest
 * version that `dlab` supports, the version bundled with VS Code 1.104, and the latest version.
 */
export const nodeVersions: readonly string[] = [
  process.versions.node,
  ...(isFullSuite ? ['20.16.0', '22.18.0', '26.15.1'] : []),
];

export async function nodeExecutable(version: string): Promise<string> {
  if (version === process.versions.node) return process.execPath;
  const folder = join(cacheFolder(), 'node-versions', version);
  if (!existsSync(folder)) {
    await makeFolder(folder, async (place) => {
      await npm(place, ['install', `node@${version}`], () => {});
    });
  }
  return join(folder, 'node_modules', 'node', 'bin', 'node');
}
