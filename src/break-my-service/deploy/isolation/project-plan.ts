/** Decides which of a project's files are copied for a search, and which are only linked. */
import { existsSync, lstatSync, readdirSync, readlinkSync, type Stats } from 'node:fs';
import { basename, dirname, join, sep } from 'node:path';
import { mebibyte } from '../../../common/platform/files/size-limits.ts';

export interface Entry {
  readonly stats: Stats;
  /** Where the entry's link leads, if it is not copied. */
  readonly link?: string;
}

/** The number of entries that are copied from the output folders of Maven, Gradle and Cargo, or linked in a package folder. */
const dependencyBudget = 2000;

export const isCache = (path: string): boolean => /[\\/](__pycache__|node_modules[\\/]\.cache)$/.test(path);
const has = (folder: string, ...names: string[]): boolean => names.some((name) => existsSync(join(folder, name)));

/** An unreadable folder counts as empty. */
export function childrenOf(folder: string): string[] {
  try {
    const prefix = join(folder, sep);
    return readdirSync(folder).map((name) => prefix + name);
  } catch {
    return [];
  }
}

/**
 * Yields each entry by its real path, parents first.
 * @param linked the paths that are never copied
 */
export function* planOf(top: string, linked: readonly string[]): Generator<[string, Entry]> {
  const left = { packages: 0, output: dependencyBudget };
  function* visit(path: string, within?: keyof typeof left): Generator<[string, Entry]> {
    const stats = isCache(path) ? undefined : lstatSync(path, { throwIfNoEntry: false });
    if (!stats) return;
    const asLink: [string, Entry] = [path, { stats, link: stats.isSymbolicLink() ? readlinkSync(path) : path }];
    if (linked.includes(path) || !(stats.isDirectory() || stats.isFile())) return yield asLink;
    if (stats.isFile()) return yield within && stats.size > mebibyte ? asLink : [path, { stats }];
    const name = basename(path);
    // A package that was both copied and reached through a link would load twice.
    const isPackage = within === 'packages' && !name.startsWith('@');
    if (isPackage || (path !== top && (['.git', '.gradle'].includes(name) || has(path, 'pyvenv.cfg', 'conda-meta'))))
      return yield asLink;
    const isOutput = name === 'target' || (name === 'build' && has(dirname(path), 'build.gradle', 'build.gradle.kts'));
    const kind = name === 'node_modules' ? 'packages' : isOutput && path !== top ? 'output' : within;
    if (name === 'node_modules') left.packages = dependencyBudget;
    const children = childrenOf(path);
    if (kind && children.length > left[kind]) return yield asLink;
    if (kind) left[kind] -= children.length;
    yield [path, { stats }];
    for (const child of children) yield* visit(child, kind);
  }
  yield* visit(top);
}
