import { homedir } from 'node:os';
import { join, resolve } from 'node:path';
import { expandHome } from './user-path.ts';

/**
 * Returns the folder for files that outlive a run but can be recreated, such as prepared data directories, code-server
 * and images. This is `DISTRIBUTED_LAB_CACHE` if set, or else a folder in the platform's cache location. It may not
 * exist yet.
 * Source: XDG Base Directory Specification 0.8; `%LOCALAPPDATA%` on Windows, `~/Library/Caches` on macOS.
 */
export function cacheFolder(): string {
  const { DISTRIBUTED_LAB_CACHE, XDG_CACHE_HOME, LOCALAPPDATA } = process.env;
  if (DISTRIBUTED_LAB_CACHE) return resolve(expandHome(DISTRIBUTED_LAB_CACHE));
  if (XDG_CACHE_HOME) return join(resolve(expandHome(XDG_CACHE_HOME)), 'distributed-lab');
  if (process.platform === 'win32' && LOCALAPPDATA) return join(LOCALAPPDATA, 'distributed-lab');
  if (process.platform === 'darwin') return join(homedir(), 'Library', 'Caches', 'distributed-lab');
  return join(homedir(), '.cache', 'distributed-lab');
}
