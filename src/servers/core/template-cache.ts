/**
 * Data directories that are prepared once for each version of a server and then copied: making one takes seconds, a copy some
 * tens of milliseconds. Two that prepare at once do no harm: each works apart, and the first to rename its result into place
 * has won.
 */
import { randomBytes } from 'node:crypto';
import { chown, cp, mkdir, readdir, rename, rm } from 'node:fs/promises';
import { join } from 'node:path';
import { cacheFolder } from '../../platform/files/cache-folder.ts';
import { removeFolder, temporaryFolder } from '../../platform/processes/owned-resources.ts';
import { runCommand } from '../../platform/processes/run-command.ts';
import { HumanError } from '../../protocol/errors.ts';
import { text } from '../../protocol/text.ts';
import type { Account } from './executable.ts';

/** How a folder is prepared. */
export interface Preparation<Prepared> {
  /** Names it in the cache: the server and its version. */
  readonly of: readonly [kind: string, version: string];
  /** Who is to own what is in it. */
  readonly account: Account | undefined;
  /** Reads what is there. @throws when it is not whole */
  load(folder: string): Promise<Prepared>;
  /** Fills an empty folder, which belongs to the account. */
  make(folder: string): Promise<void>;
}

const preparing = new Map<string, Promise<unknown>>();

/** The prepared folder, made when there is none yet. @throws what `make` throws */
export function cachedTemplate<Prepared>(preparation: Preparation<Prepared>): Promise<Prepared> {
  const { of, account, load } = preparation;
  const [kind, version] = of;
  const path = join(cacheFolder(), kind, `${version}-${account?.uid ?? process.getuid?.() ?? 'user'}`);
  const known = preparing.get(path) as Promise<Prepared> | undefined;
  if (known) return known;
  const folder = load(path).catch(() => make(path, preparation));
  preparing.set(path, folder);
  // Not kept: the folder may be removed while we run.
  folder.finally(() => preparing.delete(path)).catch(() => {});
  return folder;
}

async function make<Prepared>(path: string, { of, account, load, make }: Preparation<Prepared>): Promise<Prepared> {
  const work = await temporaryFolder(`${of[0]}-data`);
  try {
    if (account) await chown(work, account.uid, account.gid);
    await make(work);
    await publish(work, path, load);
  } finally {
    await removeFolder(work);
  }
  return load(path);
}

/** Copies into the cache beside the final place first, which may be on another disk, and renames: all of it or nothing. */
async function publish(work: string, path: string, load: (folder: string) => Promise<unknown>): Promise<void> {
  const near = `${path}.${randomBytes(6).toString('hex')}`;
  try {
    await mkdir(near, { recursive: true, mode: 0o700 });
    for (const name of await readdir(work)) await copyTree(join(work, name), join(near, name));
    // What is there is either half removed, or just as good and made by somebody else meanwhile.
    if (!(await load(path).catch(() => undefined))) await rm(path, { recursive: true, force: true });
    await rename(near, path);
  } catch (error) {
    const { code } = error as NodeJS.ErrnoException;
    if (code !== 'ENOTEMPTY' && code !== 'EEXIST' && code !== 'EPERM') throw error;
  } finally {
    await rm(near, { recursive: true, force: true });
  }
}

/** Copies a file or a directory with its modes and owners. `cp` is several times as fast as Node for a thousand small files. */
export async function copyTree(from: string, to: string, signal?: AbortSignal): Promise<void> {
  if (process.platform === 'win32') await cp(from, to, { recursive: true });
  else await runCommand('cp', ['-Rp', from, to], { timeout: 60_000, ...(signal && { signal }) });
}

/** The program that makes a server's data directory has failed. @param command to try by hand */
export function templateError(code: string, name: string, command: string, cause: unknown): HumanError {
  const { stderr = '', message = '' } = cause as { stderr?: string; message?: string };
  const said = stderr.trim() || message;
  return new HumanError(
    code,
    text(`${name}'s data directory could not be prepared: ${said}`, `无法初始化 ${name} 数据目录：${said}`),
    text(`Try by hand: ${command}`, `可手动尝试：${command}`),
    { cause },
  );
}
