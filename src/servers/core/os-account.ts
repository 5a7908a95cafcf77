/** Finds an unprivileged account for servers that refuse to run as root. */
import { readFile } from 'node:fs/promises';
import type { Account } from './executable.ts';

/**
 * Returns the first of the named accounts that exists, or undefined if none exists or this process is not running as
 * root.
 */
export async function accountFor(...names: readonly string[]): Promise<Account | undefined> {
  if (process.getuid?.() !== 0) return undefined;
  const lines = (await readFile('/etc/passwd', 'utf8')).split('\n').map((line) => line.split(':'));
  for (const name of names) {
    const found = lines.find(([user]) => user === name);
    if (found) return { uid: Number(found[2]), gid: Number(found[3]) };
  }
  return undefined;
}
