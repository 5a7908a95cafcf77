/**
 * Copies the declarations for `import type … from 'distributed-lab'` to where the editor finds them, without running
 * npm.
 */
import { randomBytes } from 'node:crypto';
import { cp, mkdir, readFile, rename, rm } from 'node:fs/promises';
import { join } from 'node:path';

/**
 * The only package added to node_modules. Its dependencies are nested in its own folder so that they cannot shadow the
 * learner's packages.
 */
const packageName = 'distributed-lab';

/**
 * Copies the packaged types to `<folder>/node_modules/distributed-lab`, unless that copy is up to date.
 * @param folder the exercise folder
 * @param types the packaged types folder, whose package.json identifies their version
 */
export async function refreshTypes(folder: string, types: string): Promise<void> {
  const target = join(folder, 'node_modules', packageName);
  const [installed, wanted] = await Promise.all([stamp(target), readFile(join(types, 'package.json'), 'utf8')]);
  if (installed === wanted) return;
  const staged = `${target}.${randomBytes(4).toString('hex')}`;
  await mkdir(join(folder, 'node_modules'), { recursive: true });
  try {
    await cp(types, staged, { recursive: true });
    for (let tries = 9; (await stamp(target)) !== wanted; tries--) await replace(target, staged, tries);
  } finally {
    await rm(staged, { recursive: true, force: true });
  }
}

/**
 * Replaces the target with the staged copy. Uses atomic renames, because another editor window may be replacing the
 * target at the same time.
 */
async function replace(target: string, staged: string, tries: number): Promise<void> {
  const old = `${staged}.old`;
  try {
    await rename(target, old).catch((error: NodeJS.ErrnoException) => {
      if (error.code !== 'ENOENT') throw error;
    });
    await rename(staged, target);
  } catch (error) {
    if (tries === 0) throw error;
  } finally {
    await rm(old, { recursive: true, force: true });
  }
}

function stamp(folder: string): Promise<string | undefined> {
  return readFile(join(folder, 'package.json'), 'utf8').catch(() => undefined);
}
