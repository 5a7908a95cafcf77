/** Servers that refuse to run as root run as somebody with fewer rights. */
import { readFile } from 'node:fs/promises';
import type { Account } from './executable.ts';

/** The account of the first of these names that this machine has, when we are root; otherwise our own, undefined. */
export async function accountFor(...names: readonly string[]): Promise<Account | undefined> {
  if (process.getuid?.() !== 0) return undefined;
  const lines = (await readFile('/etc/passwd', 'utf8')).split('\n').map((line) => line.split(':'));
  for (const name of names) {
    const found = lines.find(([user]) => user === name);
    if (found) return { uid: Number(found[2]), gid: Number(found[3]) };
  }
  return undefined;
}
