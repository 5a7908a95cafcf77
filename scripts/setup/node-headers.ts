import { globSync } from 'node:fs';
import { join } from 'node:path';
import { root } from './project-paths.ts';

/**
 * The environment in which npm compiles addons for the Node that runs this: the package `node` brings the headers of its own
 * Node along. Without them node-gyp would fetch them, or take others' that it is told of.
 */
export function nodeHeaders(): NodeJS.ProcessEnv {
  const [found] = globSync('node_modules/node/node_modules/*/include/node/node.h', { cwd: root });
  return found ? { npm_config_nodedir: join(root, found, '..', '..', '..') } : {};
}
