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
  const acquire = async (): Promise<boolean | undefined> => {
    const held = await stat(lock).catch(ignoring('ENOENT'));
    if (held && Math.abs(Date.now() - held.mtimeMs) > abandonedAfterMs) await release();
    return mkdir(lock).then(() => true, ignoring('EEXIST'));
  };
  await mkdir(dirname(file), { recursive: true });
  await until(acquire, { pause: 10 });
  return task().finally(release);
}
