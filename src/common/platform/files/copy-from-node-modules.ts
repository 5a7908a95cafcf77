/** Copies client code to a location where Node can run it. */
import { cpSync, existsSync, mkdirSync, mkdtempSync, readFileSync, renameSync, rmSync } from 'node:fs';
import { join, sep } from 'node:path';
import { cacheFolder } from './cache-folder.ts';

/**
 * Copies client code into the cache, once per version, because Node does not strip types under node_modules.
 * Source: https://nodejs.org/api/typescript.html#type-stripping-in-dependencies
 * @param folder contains `labs/`, `patterns/` and a package.json that identifies their version
 * @returns the copy, or the folder itself if it is not under node_modules
 */
export function outsideNodeModules(folder: string, cache: string = cacheFolder()): string {
  if (!folder.split(sep).includes('node_modules')) return folder;
  const { version } = JSON.parse(readFileSync(join(folder, 'package.json'), 'utf8')) as { version: string };
  const copies = join(cache, 'labs');
  const copy = join(copies, version);
  if (existsSync(copy)) return copy;
  mkdirSync(copies, { recursive: true });
  const staging = mkdtempSync(join(copies, 'new-'));
  try {
    for (const name of ['package.json', 'patterns', 'labs'])
      cpSync(join(folder, name), join(staging, name), { recursive: true });
    renameSync(staging, copy);
  } catch (error) {
    // Another `dlab` process may have finished its copy first.
    if (!existsSync(copy)) throw error;
  } finally {
    rmSync(staging, { recursive: true, force: true });
  }
  return copy;
}
