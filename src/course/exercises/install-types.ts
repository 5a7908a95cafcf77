/** The types behind `import type … from 'distributed-lab'`, put where the editor finds them: nothing is installed for them. */
import { randomBytes } from 'node:crypto';
import { cp, mkdir, readFile, rename, rm } from 'node:fs/promises';
import { join } from 'node:path';

/** The one folder of node_modules that is ours: all that it needs is nested in it, so that it hides no package of the learner's. */
const packageName = 'distributed-lab';

/**
 * Makes `<folder>/node_modules/distributed-lab` the same as the package's own; nothing is done when it is that already.
 * @param folder of the exercises
 * @param types the package's folder of types; its package.json says which ones they are
 */
export async function refreshTypes(folder: string, types: string): Promise<void> {
  const target = join(folder, 'node_modules', packageName);
  const [here, wanted] = await Promise.all([stamp(target), readFile(join(types, 'package.json'), 'utf8')]);
  if (here === wanted) return;
  const made = `${target}.${randomBytes(4).toString('hex')}`;
  await mkdir(join(folder, 'node_modules'), { recursive: true });
  try {
    await cp(types, made, { recursive: true });
    for (let tries = 9; (await stamp(target)) !== wanted; tries--) await replace(target, made, tries);
  } finally {
    await rm(made, { recursive: true, force: true });
  }
}

/** Puts what was made in the place of what is there: in one step each, as another window may do the same. */
async function replace(target: string, made: string, tries: number): Promise<void> {
  const old = `${made}.old`;
  try {
    await rename(target, old).catch((error: NodeJS.ErrnoException) => {
      if (error.code !== 'ENOENT') throw error;
    });
    await rename(made, target);
  } catch (error) {
    if (tries === 0) throw error;
  } finally {
    await rm(old, { recursive: true, force: true });
  }
}

function stamp(folder: string): Promise<string | undefined> {
  return readFile(join(folder, 'package.json'), 'utf8').catch(() => undefined);
}
