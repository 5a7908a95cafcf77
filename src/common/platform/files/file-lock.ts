import { mkdir, rm, stat } from 'node:fs/promises';
import { dirname } from 'node:path';
import { until } from '../timeouts.ts';
import { ignoring } from './write-atomically.ts';

/** The age at which a lock is taken to belong to a killed process. */
const abandonedAfterMs = 10_000;

/** Runs a short task while no other process runs one for the same file. The lock is a folder, which Git ignores. */
export async function withFileLock<T>(file: string, task: () => Promise<T>): Promise<T> {
  const lock = `${file}.lock`;
  const release = (): Promise<void> => rm(lock, { recursive: true, force: true });
  const isAbandoned = async (): Promise<boolean> => {
    const held = await stat(lock).catch(ignoring('ENOENT'));
    return held !== undefined && Math.abs(Date.now() - held.mtimeMs) > abandonedAfterMs;
  };
  const acquire = async (): Promise<boolean | undefined> => {
    // Another process may replace the abandoned lock first, and its own must not be removed.
    if (await isAbandoned()) await withFileLock(lock, async () => (await isAbandoned()) && release());
    return mkdir(lock).then(() => true, ignoring('EEXIST'));
  };
  await mkdir(dirname(file), { recursive: true });
  await until(acquire, { pause: 10 });
  return task().finally(release);
}
