/** Provides MySQL for the `mysql` suite. Debian has no MySQL package, so it comes from conda-forge. */
import { existsSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { cacheFolder } from '../../src/common/platform/files/cache-folder.ts';
import { text } from '../../src/common/text/text.ts';
import { step } from './progress.ts';
import { run, succeeds } from './run-command.ts';

/** Distributed Lab does not search this folder, so the other suites still test the fallback to MariaDB. */
export const mySqlFolder: string = join(cacheFolder(), 'mysql-server-8.4');

/** @throws Error if micromamba is missing, or CommandFailed if it fails. */
export async function provideMySql(): Promise<void> {
  // A conda environment cannot be renamed into place, so a file marks it as complete.
  const marker = join(mySqlFolder, '.installed');
  if (existsSync(marker)) return;
  if (!(await succeeds('micromamba', ['--version']))) {
    throw new Error('These tests install MySQL with micromamba, which is missing. See https://mamba.readthedocs.io/');
  }
  rmSync(mySqlFolder, { recursive: true, force: true });
  const args = ['--yes', '--prefix', mySqlFolder, '--override-channels', '--channel', 'conda-forge'];
  await step(text('Installing MySQL', '安装 MySQL'), (detail) =>
    run('micromamba', ['create', ...args, 'mysql-server=8.4'], { line: detail, limit: 15 * 60_000 }),
  );
  writeFileSync(marker, '');
}
