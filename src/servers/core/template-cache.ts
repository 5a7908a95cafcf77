/**
 * Caches one template data directory per server version. Initializing a directory takes seconds, while copying it takes
 * tens of milliseconds. Concurrent initialization is safe, because each process works in its own folder and the first
 * to rename its result into place wins.
 */
import { randomBytes } from 'node:crypto';
import { chown, cp, mkdir, readdir, rename, rm } from 'node:fs/promises';
import { join } from 'node:path';
import { cacheFolder } from '../../common/platform/files/cache-folder.ts';
import { removeFolder, temporaryFolder } from '../../common/platform/processes/owned-resources.ts';
import { runCommand } from '../../common/platform/processes/run-command.ts';
import { HumanError } from '../../common/text/errors.ts';
import { text } from '../../common/text/text.ts';
import type { Account } from './executable.ts';

/** Instructions for building and loading a template. */
export interface Preparation<Prepared> {
  /** The cache key, made up of the server type and version. */
  readonly of: readonly [kind: string, version: string];
  /** The account that will own the files. */
  readonly account: Account | undefined;
  /**
   * Loads an existing template.
   * @throws if the template is missing or incomplete.
   */
  load(folder: string): Promise<Prepared>;
  /** Builds the template in an empty folder owned by `account`. */
  make(folder: string): Promise<void>;
}

const preparing = new Map<string, Promise<unknown>>();

/**
 * Loads a template, building it first if it is not cached.
 * @throws if `make` fails.
 */
export function cachedTemplate<Prepared>(preparation: Preparation<Prepared>): Promise<Prepared> {
  const { of, account, load } = preparation;
  const [kind, version] = of;
  const path = join(cacheFolder(), kind, `${version}-${account?.uid ?? process.getuid?.() ?? 'user'}`);
  const known = preparing.get(path) as Promise<Prepared> | undefined;
  if (known) return known;
  const folder = load(path).catch(() => make(path, preparation));
  preparing.set(path, folder);
  // The result is not memoized, because the folder may be deleted while this process is running.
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

/**
 * Adds a template to the cache atomically. The cache may be on another disk, so the files are first copied next to
 * their destination and then renamed.
 */
async function publish(work: string, path: string, load: (folder: string) => Promise<unknown>): Promise<void> {
  const staging = `${path}.${randomBytes(6).toString('hex')}`;
  try {
    await mkdir(staging, { recursive: true, mode: 0o700 });
    for (const name of await readdir(work)) await copyTree(join(work, name), join(staging, name));
    // Another process may have just built the same template, so keep an existing template if it loads. A template that
    // fails to load has been partly deleted and must be removed.
    if (!(await load(path).catch(() => undefined))) await rm(path, { recursive: true, force: true });
    await rename(staging, path);
  } catch (error) {
    const { code } = error as NodeJS.ErrnoException;
    if (code !== 'ENOTEMPTY' && code !== 'EEXIST' && code !== 'EPERM') throw error;
  } finally {
    await rm(staging, { recursive: true, force: true });
  }
}

/**
 * Copies a file or directory, preserving permissions and ownership. For a thousand small files, the `cp` command is
 * several times faster than Node's `fs.cp`.
 */
export async function copyTree(from: string, to: string, signal?: AbortSignal): Promise<void> {
  if (process.platform === 'win32') await cp(from, to, { recursive: true });
  else await runCommand('cp', ['-Rp', from, to], { timeout: 60_000, ...(signal && { signal }) });
}

/**
 * Creates the error for a failed attempt to initialize a data directory.
 * @param command The command that the user can run manually.
 */
export function templateError(code: string, name: string, command: string, cause: unknown): HumanError {
  const { stderr = '', message = '' } = cause as { stderr?: string; message?: string };
  const output = stderr.trim() || message;
  return new HumanError(
    code,
    text(`Could not initialize the ${name} data directory: ${output}`, `无法初始化 ${name} 数据目录：${output}`),
    text(`Try running the command manually: ${command}`, `可手动尝试：${command}`),
    { cause },
  );
}
