/**
 * Stores the type declarations of a release for test/labs/package/declarations.test.ts.
 * Usage: node test/compatibility/declarations.ts <built checkout of the release> <name>
 */
import { globSync, readFileSync, writeFileSync } from 'node:fs';
import { join, posix, resolve } from 'node:path';
import { brotliCompressSync } from 'node:zlib';

export interface Declarations {
  /** The file that declares each import path of the package. */
  readonly entries: Record<string, string>;
  /** The text of those files and of the files that they import, by path. */
  readonly files: Record<string, string>;
}

export function declarationsOf(checkout: string): Declarations {
  const read = (file: string) => readFileSync(join(checkout, file), 'utf8');
  const { exports = { '.': { types: 'dist/types/index.d.ts' } } } = JSON.parse(read('package.json'));
  const entries: Record<string, string> = {};
  for (const [subpath, { types = [] }] of Object.entries<{ types?: string }>(exports)) {
    for (const found of globSync(types, { cwd: checkout }).sort()) {
      const file = found.replaceAll('\\', '/');
      entries[subpath.replace('*', posix.basename(file, '.d.ts'))] = file;
    }
  }
  const files: Record<string, string> = {};
  const paths = new Set(Object.values(entries));
  for (const file of paths) {
    files[file] = read(file).replace(/^\s*\/\*\*[\s\S]*?\*\/\n/gm, '');
    for (const [, path] of files[file].matchAll(/(?:from |import\()['"](\.[^'"]*)\.[jt]s['"]/g)) {
      paths.add(posix.join(file, '..', `${path}.d.ts`));
    }
  }
  return { entries, files };
}

if (import.meta.main) {
  const [folder, name] = process.argv.slice(2);
  if (!folder || !name) throw new Error('usage: node test/compatibility/declarations.ts <built checkout> <name>');
  const archive = brotliCompressSync(JSON.stringify(declarationsOf(resolve(folder))));
  writeFileSync(join(import.meta.dirname, 'declarations', `${name}.json.br`), archive);
}
