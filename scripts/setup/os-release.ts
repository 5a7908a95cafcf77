/** Identifies a Linux distribution. Source: os-release(5). */
import { readFileSync } from 'node:fs';

export interface OsRelease {
  readonly id: string;
  readonly like: readonly string[];
}

/** Parses the text of /etc/os-release. */
export function parseOsRelease(content: string): OsRelease {
  const value = (name: string): string => {
    const line = content.split('\n').find((l) => l.startsWith(`${name}=`));
    return (
      line
        ?.slice(name.length + 1)
        .replace(/^(["'])(.*)\1$/, '$2')
        .trim() ?? ''
    );
  };
  return { id: value('ID'), like: value('ID_LIKE').split(/\s+/).filter(Boolean) };
}

/** Returns true for Debian, Ubuntu and their derivatives. */
export function isDebianLike({ id, like }: OsRelease): boolean {
  return [id, ...like].some((name) => name === 'debian' || name === 'ubuntu');
}

/** Returns this machine's distribution, or undefined if /etc/os-release cannot be read. */
export function osRelease(): OsRelease | undefined {
  try {
    return parseOsRelease(readFileSync('/etc/os-release', 'utf8'));
  } catch {
    return undefined;
  }
}
