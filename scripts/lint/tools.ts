/** Installs the pinned versions of Checkstyle, Ruff and mypy in the cache folder. */
import { createHash } from 'node:crypto';
import { existsSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { fetchJars } from '../../src/common/platform/downloads/maven.ts';
import { cacheFolder } from '../../src/common/platform/files/cache-folder.ts';
import { text } from '../../src/common/text/text.ts';
import { interrupted } from '../setup/cleanup-on-exit.ts';
import { makeFolder } from '../setup/npm-packages.ts';
import { step } from '../setup/progress.ts';
import { run } from '../setup/run-command.ts';
import jars from './checkstyle-jars.json' with { type: 'json' };

export const python: string = process.platform === 'win32' ? 'python' : 'python3';

/** Returns the folder that contains the Checkstyle JARs. */
export function installCheckstyle(): Promise<string> {
  return install('Checkstyle', JSON.stringify(jars), (folder) => fetchJars(jars, folder, interrupted));
}

/** Returns the folder that contains the Ruff and mypy packages. */
export async function installPythonTools(): Promise<string> {
  const requirements = join(import.meta.dirname, 'requirements.txt');
  // mypy is compiled for a specific version of Python.
  const key = `${await run(python, ['--version'])}${readFileSync(requirements, 'utf8')}`;
  return install('Ruff, mypy', key, (folder) =>
    run(python, ['-m', 'pip', 'install', '--target', folder, '--requirement', requirements], { limit: 10 * 60_000 }),
  );
}

/** Fills a cache folder once for each `key`, and returns its path. */
async function install(name: string, key: string, fill: (folder: string) => Promise<unknown>): Promise<string> {
  const folder = join(cacheFolder(), 'linters', createHash('sha256').update(key).digest('hex').slice(0, 16));
  if (!existsSync(folder)) {
    await step(text(`Installing ${name} (first run only)`, `安装 ${name}（仅此一次）`), () =>
      makeFolder(folder, async (temporary) => void (await fill(temporary))),
    );
  }
  return folder;
}
