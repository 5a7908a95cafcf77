import { parseEnv } from 'node:util';

/** Returns whether the text of /etc/os-release names Debian, Ubuntu or a derivative. Source: os-release(5). */
export function isDebianLike(osRelease: string): boolean {
  const { ID, ID_LIKE = '' } = parseEnv(osRelease);
  return [ID, ...ID_LIKE.split(/\s+/)].some((name) => name === 'debian' || name === 'ubuntu');
}
