/**
 * Builds the package when npm packs it, publishes it or installs it from Git. Skips the build for a plain `npm install`
 * in a checkout.
 * Source: https://docs.npmjs.com/cli/v11/using-npm/scripts#life-cycle-scripts
 */
import { spawnSync } from 'node:child_process';
import { join } from 'node:path';

const root = join(import.meta.dirname, '..');
const { INIT_CWD, npm_command } = process.env;
if (INIT_CWD !== root || npm_command === 'pack' || npm_command === 'publish') {
  // In an npm script, the project's own Node comes first on the PATH.
  const { status } = spawnSync('node', ['scripts/build.ts', '--production'], { cwd: root, stdio: 'inherit' });
  process.exitCode = status ?? 1;
}
