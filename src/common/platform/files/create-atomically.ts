import { randomBytes } from 'node:crypto';
import { existsSync } from 'node:fs';
import { mkdir, rename, rm } from 'node:fs/promises';
import { dirname, join } from 'node:path';

/** Creates a folder unless it exists. `fill` populates a temporary sibling, so that nobody sees a partial folder. */
export async function createAtomically(
  folder: string,
  fill: (staging: string) => Promise<void>,
  mode = 0o700,
): Promise<void> {
  if (existsSync(folder)) return;
  await mkdir(dirname(folder), { recursive: true });
  const staging = join(dirname(folder), `new-${randomBytes(4).toString('hex')}`);
  await mkdir(staging, { mode });
  try {
    await fill(staging);
    await rename(staging, folder);
  } catch (error) {
    // Another process may have finished first.
    if (!existsSync(folder)) throw error;
  } finally {
    await rm(staging, { recursive: true, force: true, maxRetries: 5 });
  }
}
