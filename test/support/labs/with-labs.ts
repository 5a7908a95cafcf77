/** Runs built-in labs for scripts and long tests. Servers and clients are cleaned up even if the process is killed. */
import { join } from 'node:path';
import { root } from '../../../scripts/setup/project-paths.ts';
import { type SessionContext, withLabSession } from '../../../src/cli/with-lab-session.ts';
import { parseSettings } from '../../../src/common/protocol/settings.ts';
import { catalogueOf } from '../../../src/course/catalogue.ts';
import type { Lab } from '../../../src/course/lab.ts';
import { labs as builtIn } from '../../../src/labs/index.ts';
import { standInImages } from '../servers/images.ts';

/**
 * The folder for history files. The default folder is not used because it is pruned automatically, so a failed run's
 * history could be deleted before a long command finishes.
 */
export const historyFolder: string = join(root, 'out', 'histories');

/**
 * Runs `work` in a lab session.
 * @param labs built-in labs, which may have additional scenes
 */
export async function withLabs<T>(
  labs: readonly Lab[],
  work: (bench: SessionContext) => Promise<T>,
  runtime = 'processes',
): Promise<T> {
  const catalogue = await catalogueOf(builtIn.filter(({ id }) => labs.some((lab) => lab.id === id)));
  return withLabSession({ labs, catalogue }, parseSettings({ runtime, historyFolder, images: standInImages }), work);
}

/** Like {@link withLabs}, with the lab's servers already started. */
export function withLab<T>(lab: Lab, work: (bench: SessionContext) => Promise<T>, runtime?: string): Promise<T> {
  const openFirst = async (bench: SessionContext): Promise<T> => {
    await bench.session.open(lab.id, bench.signal, () => {});
    return work(bench);
  };
  return withLabs([lab], openFirst, runtime);
}
