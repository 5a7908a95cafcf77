/** Builds for production and packages the extension: out/distributed-lab.vsix. Everything is bundled, nothing is installed. */
import { spawnSync } from 'node:child_process';
import { mkdirSync } from 'node:fs';
import { dirname } from 'node:path';
import { createVSIX } from '@vscode/vsce';
import { root, vsixFile } from './setup/project-paths.ts';

const build = spawnSync(process.execPath, ['scripts/build.ts', '--production'], { cwd: root, stdio: 'inherit' });
// The build has said what is wrong.
if (build.status !== 0) process.exit(1);
mkdirSync(dirname(vsixFile), { recursive: true });
await createVSIX({
  cwd: root,
  packagePath: vsixFile,
  dependencies: false,
  // The project has no public address that relative links of its README could be rewritten to.
  rewriteRelativeLinks: false,
  allowMissingRepository: true,
});
