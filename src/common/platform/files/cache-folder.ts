import { homedir } from 'node:os';
import { join, resolve } from 'node:path';
import { expandHome } from './user-path.ts';

/**
 * Returns the cache folder, which may not exist yet. The cache stores files that are reused across runs and can be
 * recreated, such as template data directories, code-server and images. `DISTRIBUTED_LAB_CACHE` overrides the
 * platform's default location.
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
