/**
 * Keeps spare copies of the template data directory. Each copy has about a thousand small files, and creating and
 * deleting those files takes a second on some file systems. To avoid that cost, a stopped server's directory is reset
 * to match the template and then reused. A reset changes only a few dozen files, and the next server only has to rename
 * the directory.
 */
import { randomBytes } from 'node:crypto';
import type { Dirent } from 'node:fs';
import { lstat, mkdir, readdir, readFile, rename, rm } from 'node:fs/promises';
import { join } from 'node:path';
import { runCommand } from '../../common/platform/processes/run-command.ts';
import { serialQueue } from '../../common/platform/serial-queue.ts';
import { copyTree } from '../core/template-cache.ts';
import type { PreparedData } from './initdb.ts';

/** This limit is the largest number of Postgres servers in any lab. Each spare directory takes up 28 MB. */
const maxSpares = 3;
/**
 * Recycles directories one at a time. Without this queue, parallel runs could all pass the `maxSpares` check at once
 * and store too many spare directories.
 */
const serially = serialQueue();

function spares({ folder }: PreparedData): string {
  return join(folder, 'spare');
}

/**
 * Creates a data directory at `to`, which must not exist. Uses a spare if possible, and otherwise copies the template.
 */
export async function takeDataDirectory(prepared: PreparedData, to: string, signal: AbortSignal): Promise<void> {
  for (const name of await readdir(spares(prepared)).catch(() => [])) {
    try {
      await rename(join(spares(prepared), name), to);
      return;
    } catch (error) {
      // ENOENT means that another server took this directory first, so try the next spare. For any other error, such as
      // a failed cross-device rename, copy the template instead.
      if ((error as NodeJS.ErrnoException).code !== 'ENOENT') break;
    }
  }
  await copyTree(prepared.data, `${to}.part`, signal);
  await rename(`${to}.part`, to);
}

/**
 * Resets a server's data directory to match the template, and keeps the directory as a spare. A directory is reused
 * only if its server was ready when it was killed. The caller must delete any directory that cannot be reused.
 */
export function recycleDataDirectory(prepared: PreparedData, data: string): Promise<void> {
  return serially(() => keep(prepared, data));
}

async function keep(prepared: PreparedData, data: string): Promise<void> {
  if (process.platform === 'win32') return;
  try {
    const [, , , , , , , status = ''] = (await readFile(join(data, 'postmaster.pid'), 'utf8')).split('\n');
    if (status.trim() !== 'ready') return;
    const folder = spares(prepared);
    await mkdir(folder, { recursive: true, mode: 0o700 });
    if ((await readdir(folder)).length >= maxSpares) return;
    await restore(prepared.data, data);
    await rename(data, join(folder, randomBytes(6).toString('hex')));
  } catch {
    // Ignore the error. Without a spare directory, the next server starts from a fresh copy of the template.
  }
}

/**
 * Makes the directory `to` identical to the directory `from`. Files are compared by size and modification time, which
 * is sufficient because every write updates the modification time.
 */
async function restore(from: string, to: string): Promise<void> {
  const [wanted, existing] = await Promise.all([entries(from), entries(to)]);
  const extra = [...existing].filter(([name, entry]) => wanted.get(name)?.isDirectory() !== entry.isDirectory());
  await Promise.all(extra.map(([name]) => rm(join(to, name), { recursive: true })));
  const changed: string[] = [];
  await Promise.all(
    [...wanted].map(async ([name, entry]) => {
      const [source, target] = [join(from, name), join(to, name)];
      if (entry.isDirectory() && existing.get(name)?.isDirectory()) await restore(source, target);
      else if (!(await isSame(source, target))) changed.push(source);
    }),
  );
  if (changed.length > 0) await runCommand('cp', ['-Rp', ...changed, to], { timeout: 60_000 });
}

async function entries(folder: string): Promise<Map<string, Dirent>> {
  return new Map((await readdir(folder, { withFileTypes: true })).map((entry) => [entry.name, entry]));
}

async function isSame(a: string, b: string): Promise<boolean> {
  const [one, other] = await Promise.all([a, b].map((path) => lstat(path, { bigint: true }).catch(() => undefined)));
  return one !== undefined && one.size === other?.size && one.mtimeNs === other.mtimeNs;
}
