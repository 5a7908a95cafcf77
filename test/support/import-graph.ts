/** Reads the imports of TypeScript files, including type-only and dynamic imports. Paths are relative to the project root. */
import { globSync, readFileSync } from 'node:fs';
import { join, posix, sep } from 'node:path';
import { root } from '../../scripts/setup/project-paths.ts';

export interface Import {
  readonly file: string;
  /** A project file or a package name. */
  readonly target: string;
  readonly isPackage: boolean;
  /** Whether the target is loaded together with the importing file. */
  readonly eager: boolean;
}

export function findFiles(...patterns: string[]): string[] {
  return globSync(patterns, { cwd: root, exclude: ['src/labs/*-fix-*'] }).map((file) => file.replaceAll(sep, '/'));
}

export function importsOf(file: string): Import[] {
  const code = readFileSync(join(root, file), 'utf8');
  const resolve = (specifier: string, eager: boolean): Import[] => {
    if (!specifier.startsWith('.')) return [{ file, target: specifier, isPackage: true, eager }];
    // If the specifier is a template literal, treat every matching file as imported.
    const path = posix.join(posix.dirname(file), specifier.replaceAll(/\$\{.*?\}/g, '*'));
    return (path.includes('*') ? findFiles(path) : [path]).map((target) => ({ file, target, isPackage: false, eager }));
  };
  const declarations = [...code.matchAll(/^\s*(?:import|export)\b(\s+type\b)?(?:[^;'"]*?\bfrom)?\s*'([^']+)'/gm)];
  const calls = [...code.matchAll(/\bimport\(\s*['`]([^'`]+)['`]/g)];
  return [
    ...declarations.flatMap(([, type, specifier = '']) => resolve(specifier, type === undefined)),
    ...calls.flatMap(([, specifier = '']) => resolve(specifier, false)),
  ];
}

/**
 * Finds import cycles and formats them like 'a → b → a'. Reports at least one cycle per strongly connected component.
 */
export function findCycles(edges: readonly Pick<Import, 'file' | 'target'>[]): string[] {
  const outgoing = Map.groupBy(edges, ({ file }) => file);
  const visited = new Set<string>();
  const cycles = new Set<string>();
  const visit = (node: string, path: readonly string[]): void => {
    if (path.includes(node)) cycles.add([...path.slice(path.indexOf(node)), node].join(' → '));
    if (visited.has(node)) return;
    visited.add(node);
    for (const { target } of outgoing.get(node) ?? []) if (target !== node) visit(target, [...path, node]);
  };
  for (const node of outgoing.keys()) visit(node, []);
  return [...cycles];
}
