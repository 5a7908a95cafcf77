/**
 * Copies of the prepared data directory that are at hand. A copy is a thousand small files, which takes some file systems
 * a second to create and to delete again. So a directory whose server has ended is put back as it was, which concerns a
 * few dozen files, and kept for the next start, which is then a rename.
 */
import { randomBytes } from 'node:crypto';
import type { Dirent } from 'node:fs';
import { lstat, mkdir, readdir, readFile, rename, rm } from 'node:fs/promises';
import { join } from 'node:path';
import { runCommand } from '../../platform/processes/run-command.ts';
import { serialQueue } from '../../platform/serial-queue.ts';
import { copyTree } from '../core/template-cache.ts';
import type { PreparedData } from './initdb.ts';

/** As many as labs have servers at the most. 28 MB each. */
const kept = 3;
/** Directories are returned one at a time; otherwise parallel runs would all find room and exceed the limit. */
const serially = serialQueue();

function spares({ folder }: PreparedData): string {
  return join(folder, 'spare');
}

/** Puts a data directory of its own at `to`, which must not be there: a spare one, or a copy. */
export async function takeDataDirectory(prepared: PreparedData, to: string, signal: AbortSignal): Promise<void> {
  for (const name of await readdir(spares(prepared)).catch(() => [])) {
    try {
      await rename(join(spares(prepared), name), to);
      return;
    } catch (error) {
      // Somebody else was faster; or the temporary folder is on another disk, where only copies get to.
      if ((error as NodeJS.ErrnoException).code !== 'ENOENT') break;
    }
  }
  await copyTree(prepared.data, `${to}.part`, signal);
  await rename(`${to}.part`, to);
}

/**
 * Restores a data directory whose server was ready and has been killed, and keeps it. One that has failed, or cannot be
 * restored, stays where it is, to be deleted.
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
    if ((await readdir(folder)).length >= kept) return;
    await restore(prepared.data, data);
    await rename(data, join(folder, randomBytes(6).toString('hex')));
  } catch {
    // The next start copies.
  }
}

/** Makes `to` the same as `from`, by size and time of change; a server that writes to a file changes its time. */
async function restore(from: string, to: string): Promise<void> {
  const [wanted, there] = await Promise.all([entries(from), entries(to)]);
  const extra = [...there].filter(([name, entry]) => wanted.get(name)?.isDirectory() !== entry.isDirectory());
  await Promise.all(extra.map(([name]) => rm(join(to, name), { recursive: true })));
  const changed: string[] = [];
  await Promise.all(
    [...wanted].map(async ([name, entry]) => {
      const [source, target] = [join(from, name), join(to, name)];
      if (entry.isDirectory() && there.get(name)?.isDirectory()) await restore(source, target);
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
