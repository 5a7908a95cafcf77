/** Writes files so that a full disk, a crash or a concurrent reader finds either all of the content or none of it. */
import { randomBytes } from 'node:crypto';
import type { Stats } from 'node:fs';
import * as fs from 'node:fs/promises';
import { basename, dirname, isAbsolute, sep } from 'node:path';
import { retryUntilReady } from '../timeouts.ts';

type Content = string | Uint8Array;

/**
 * Creates or replaces a file, following symbolic links. An existing file keeps its owner, if this process may set it.
 * @param mode by default, an existing file keeps its mode
 * @throws a file system error, also if the file is read-only.
 */
export async function replaceFile(file: string, content: Content, mode?: number): Promise<void> {
  const old = await fs.stat(file).catch(ignoring('ENOENT'));
  // A device or a pipe, such as /dev/stdout, has no content to lose.
  if (old && !old.isFile()) return fs.writeFile(file, content);
  const target = await fs.readlink(file).catch(() => undefined);
  if (target) return replaceFile(isAbsolute(target) ? target : dirname(file) + sep + target, content, mode);
  if (old) await fs.access(file, fs.constants.W_OK);
  await withStagedCopy(file, content, mode ?? old?.mode, old, (staged) => moveInto(staged, file));
}

/** Creates a file and its folder. Returns false, and changes nothing, if the name is taken. */
export async function createFile(file: string, content: Content, mode?: number): Promise<boolean> {
  const isTaken = async (): Promise<boolean> => Boolean(await fs.lstat(file).catch(ignoring('ENOENT')));
  if (await isTaken()) return false;
  await fs.mkdir(dirname(file), { recursive: true });
  return withStagedCopy(file, content, mode, undefined, async (staged) => {
    try {
      // Unlike a rename, a hard link never replaces a file that another process has just created.
      await fs.link(staged, file);
    } catch {
      if (await isTaken()) return false;
      // Some file systems, such as FAT, have no hard links.
      await moveInto(staged, file);
    }
    return true;
  });
}

/** Returns a rejection handler that rethrows all errors but one. */
export function ignoring(code: string): (error: NodeJS.ErrnoException) => undefined {
  return (error) => {
    if (error.code !== code) throw error;
  };
}

async function withStagedCopy<T>(
  file: string,
  content: Content,
  mode: number | undefined,
  owner: Stats | undefined,
  publish: (staged: string) => Promise<T>,
): Promise<T> {
  // `join` would resolve '..' without regard to symbolic links.
  const staged = `${dirname(file)}${sep}${basename(file).slice(0, 60)}.${randomBytes(6).toString('hex')}.tmp`;
  try {
    await fs.writeFile(staged, content, { flag: 'wx', mode, flush: true });
    // Not every user or file system can set these. The umask has only made the mode stricter.
    if (owner) await fs.chown(staged, owner.uid, owner.gid).catch(() => {});
    if (mode !== undefined) await fs.chmod(staged, mode).catch(() => {});
    return await publish(staged);
  } finally {
    await fs.rm(staged, { force: true });
  }
}

/** Windows refuses the rename while another program, such as a virus scanner, has either file open. */
function moveInto(staged: string, file: string): Promise<void> {
  return retryUntilReady(process.platform === 'win32' ? 2000 : 0, 20, () => fs.rename(staged, file));
}
