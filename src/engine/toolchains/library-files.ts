/** Reads the files in a library's folder. */
import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import type { Library } from '../../common/course/library-list.ts';
import { librariesFolder } from '../../common/platform/package-paths.ts';

export function folderOf({ id }: Library): string {
  return join(librariesFolder, id);
}

/** Returns the library's pinned version, such as '4.7.0'. */
export function versionOf(library: Library): string {
  const pinned = readFileSync(join(folderOf(library), library.manifest), 'utf8');
  const at = pinned.indexOf(library.package) + library.package.length;
  return /^\d+(\.\d+)*(-[a-z.\d]+)?/.exec(pinned.slice(at))?.[0] ?? '';
}

/** Returns the contents of the library's files, by name. */
export function filesOf(library: Library): ReadonlyMap<string, string> {
  const folder = folderOf(library);
  return new Map(
    readdirSync(folder)
      .sort()
      .map((name) => [name, readFileSync(join(folder, name), 'utf8')]),
  );
}
