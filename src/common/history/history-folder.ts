/** Chooses where histories are stored and prunes the cache. */
import { lstat, readdir, rm } from 'node:fs/promises';
import { join } from 'node:path';
import { cacheFolder } from '../platform/files/cache-folder.ts';
import { mebibyte } from '../platform/files/size-limits.ts';
import { maxRunBytes } from './size-budget.ts';

/** Limits for the cache. Nothing is ever removed from a folder that the user chose. */
const maxFiles = 100;
const maxTotalBytes = 512 * mebibyte;

/**
 * Matches generated file names, which consist of a timestamp and a run ID. Files with other names belong to the user
 * and are never deleted.
 */
const generatedName = /^\d{4}-\d\d-\d\dT\d\d-\d\d-\d\d-\d{3}Z-.+-[0-9a-f]{6}\.jsonl$/;

/**
 * Returns the path for a new history. The file name starts with a timestamp, so names sort chronologically.
 * @param folder the user's chosen folder. If empty, the cache is used and its oldest histories are pruned.
 * @param id the run ID
 */
export async function newHistoryFile(folder: string, id: string): Promise<string> {
  const dir = folder || join(cacheFolder(), 'history');
  if (!folder) await prune(dir);
  const stamp = new Date().toISOString().replace(/[:.]/g, '-');
  return join(dir, `${stamp}-${id}.jsonl`);
}

/** Deletes old histories to keep the cache within its limits. Leaves room for one new history of the maximum size. */
async function prune(folder: string): Promise<void> {
  const names = await readdir(folder).catch(() => []);
  const newestFirst = names
    .filter((name) => generatedName.test(name))
    .sort()
    .reverse();
  const stats = await Promise.all(newestFirst.map((name) => lstat(join(folder, name)).catch(() => undefined)));
  let files = 1;
  let bytes = maxRunBytes;
  for (const [i, name] of newestFirst.entries()) {
    const file = stats[i];
    if (!file?.isFile()) continue;
    if (files < maxFiles && bytes + file.size <= maxTotalBytes) {
      files++;
      bytes += file.size;
    } else {
      // On Windows, deletion fails while another program has the file open. The next run retries it.
      await rm(join(folder, name), { force: true }).catch(() => {});
    }
  }
}
