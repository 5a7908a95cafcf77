import { globSync } from 'node:fs';
import { join } from 'node:path';
import { root } from './project-paths.ts';

/**
 * Returns environment variables that make npm compile addons against the headers in the `node` package, which match the
 * running Node. Otherwise, node-gyp would download headers or use those configured for a different Node.
 */
export function nodeHeaders(): NodeJS.ProcessEnv {
  const [found] = globSync('node_modules/node/node_modules/*/include/node/node.h', { cwd: root });
  return found ? { npm_config_nodedir: join(root, found, '..', '..', '..') } : {};
}
