import { cpSync, existsSync, mkdirSync, readdirSync, readFileSync, renameSync, rmSync, writeFileSync } from 'node:fs';
import { homedir } from 'node:os';
import { join } from 'node:path';
import { cacheFolder } from '../../src/cache.ts';
import type { Language } from '../../src/protocol/text.ts';
import { language } from './language.ts';
import { root } from './places.ts';

const [english, chinese] = ['README.md', 'README.zh-cn.md'].map((name) =>
  readFileSync(join(root, 'sample', name), 'utf8'),
) as [string, string];

/** VS Code opens `README.md`, so that is the one in the person's language; the other stands beside it. */
function readmes(first: Language): Readonly<Record<string, string>> {
  if (first === 'en') return { 'README.md': english, 'README.zh-cn.md': chinese };
  return {
    'README.md': chinese.replaceAll('README.md', 'README.en.md'),
    'README.en.md': english.replaceAll('README.zh-cn.md', 'README.md'),
  };
}

/** By its first line our README is known again, in either language. */
function isOurs(folder: string): boolean {
  const title = (text: string): string | undefined => text.split('\n', 1)[0];
  const readme = join(folder, 'README.md');
  return existsSync(readme) && [english, chinese].map(title).includes(title(readFileSync(readme, 'utf8')));
}

/** Copies the sample's drivers and their dependencies from this checkout, so that the sample needs no `npm install`. */
function addDrivers(modules: string): void {
  if (existsSync(modules)) return;
  const partial = `${modules}.partial`;
  rmSync(partial, { recursive: true, force: true });
  const packages = new Set(['ioredis', 'pg']);
  for (const path of packages) {
    const source = join(root, 'node_modules', path);
    cpSync(source, join(partial, path), { recursive: true, dereference: true });
    const { dependencies = {} } = JSON.parse(readFileSync(join(source, 'package.json'), 'utf8')) as {
      dependencies?: object;
    };
    for (const name of Object.keys(dependencies)) {
      packages.add(existsSync(join(source, 'node_modules', name)) ? join(path, 'node_modules', name) : name);
    }
  }
  renameSync(partial, modules);
}

function addSampleProgram(folder: string): void {
  const shop = join(folder, 'shop');
  // Something else named 'shop' belongs to the user.
  if (existsSync(shop) && !existsSync(join(shop, 'shop.mjs'))) return;
  for (const file of ['shop/shop.mjs', '.vscode/launch.json']) {
    cpSync(join(root, 'sample', file), join(folder, file), { force: false });
  }
  addDrivers(join(shop, 'node_modules'));
}

/**
 * The folder that opens at the start: `distributed-lab` in the person's home, or in the cache where that name is taken.
 * Missing sample files are added; existing files are never changed.
 */
export function sampleWorkspace(
  home: string = homedir(),
  cache: string = cacheFolder(),
  first: Language = language,
): string {
  const wanted = join(home, 'distributed-lab');
  const free = !existsSync(wanted) || readdirSync(wanted).length === 0 || isOurs(wanted);
  const folder = free ? wanted : join(cache, 'workspace');
  mkdirSync(folder, { recursive: true });
  addSampleProgram(folder);
  if (existsSync(join(folder, 'README.md'))) return folder;
  for (const [name, text] of Object.entries(readmes(first))) {
    if (!existsSync(join(folder, name))) writeFileSync(join(folder, name), text);
  }
  return folder;
}
