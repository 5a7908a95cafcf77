/** What clients run, where Node runs it. */
import { cpSync, existsSync, mkdirSync, mkdtempSync, readFileSync, renameSync, rmSync } from 'node:fs';
import { join, sep } from 'node:path';
import { cacheFolder } from './cache-folder.ts';

/**
 * Node strips no types below node_modules, where npm has put this package. So what clients run is copied out of there, once a
 * version. Source: https://nodejs.org/api/typescript.html#type-stripping-in-dependencies
 * @param folder with `labs/`, `patterns/` and a package.json that says which ones they are
 * @returns the folder itself where it is not below node_modules
 */
export function outsideNodeModules(folder: string, cache: string = cacheFolder()): string {
  if (!folder.split(sep).includes('node_modules')) return folder;
  const { version } = JSON.parse(readFileSync(join(folder, 'package.json'), 'utf8')) as { version: string };
  const copies = join(cache, 'labs');
  const copy = join(copies, version);
  if (existsSync(copy)) return copy;
  mkdirSync(copies, { recursive: true });
  const made = mkdtempSync(join(copies, 'new-'));
  try {
    for (const name of ['package.json', 'patterns', 'labs'])
      cpSync(join(folder, name), join(made, name), { recursive: true });
    renameSync(made, copy);
  } catch (error) {
    // Another `dlab` was as fast.
    if (!existsSync(copy)) throw error;
  } finally {
    rmSync(made, { recursive: true, force: true });
  }
  return copy;
}
