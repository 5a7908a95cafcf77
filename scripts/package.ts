/**
 * Makes a production build and packages it as out/distributed-lab.vsix. All dependencies are bundled, so none need to
 * be installed.
 */
import { spawnSync } from 'node:child_process';
import { mkdirSync } from 'node:fs';
import { dirname } from 'node:path';
import { createVSIX } from '@vscode/vsce';
import { root, vsixFile } from './setup/project-paths.ts';

const build = spawnSync(process.execPath, ['scripts/build.ts', '--production'], { cwd: root, stdio: 'inherit' });
// The build has already printed its errors.
if (build.status !== 0) process.exit(1);
mkdirSync(dirname(vsixFile), { recursive: true });
await createVSIX({
  cwd: root,
  packagePath: vsixFile,
  dependencies: false,
  // The project has no public URL to use as the base for the README's relative links.
  rewriteRelativeLinks: false,
  allowMissingRepository: true,
});
