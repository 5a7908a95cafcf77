import { globSync } from 'node:fs';
import { join } from 'node:path';
import { makeFolder, npm } from './npm-packages.ts';
import type { Detail } from './progress.ts';

/**
 * Installs the running Node version in a new folder, and returns environment variables that make npm compile addons
 * against its headers. Otherwise, node-gyp would download headers or use those configured for a different Node.
 * The project's own `node` package is not a reliable source, because any later `npm install` prunes its headers.
 */
export async function installNodeHeaders(folder: string, detail: Detail): Promise<NodeJS.ProcessEnv> {
  await makeFolder(folder, async (dir) => {
    await npm(dir, ['install', '--ignore-scripts=false', `node@${process.versions.node}`], detail);
  });
  const [found] = globSync('node_modules/node/node_modules/*/include/node/node.h', { cwd: folder });
  return found ? { npm_config_nodedir: join(folder, found, '..', '..', '..') } : {};
}
