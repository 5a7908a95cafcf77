/** Parses XML, TOML and YAML files. A parser's message is never shown, because it could quote a secret. */
import { statSync } from 'node:fs';
import { join } from 'node:path';
import { XMLParser, XMLValidator } from 'fast-xml-parser';
import { parse, TomlError } from 'smol-toml';
import { parse as parseYaml, YAMLParseError } from 'yaml';
import type { Manifest, ProjectFiles } from './project-files.ts';

/** Values remain text, so that version 1.10 does not become 1.1. `htmlEntities` also enables character references. */
const xmlParser = new XMLParser({ parseTagValue: false, removeNSPrefix: true, htmlEntities: true });

function parseManifest(files: ProjectFiles, path: string): Manifest {
  const source = files.read(path);
  let line: number | undefined;
  try {
    if (!source && statSync(join(files.root, path)).size > 0) return {};
    if (/\.ya?ml$/.test(path)) return { tree: parseYaml(source, { merge: true, logLevel: 'error' }) ?? {} };
    if (!path.endsWith('.xml')) return { tree: parse(source) };
    // The XML parser tolerates most errors, so the rest of the file is still used.
    const validity = XMLValidator.validate(source);
    line = validity === true ? undefined : validity.err.line;
    return { tree: xmlParser.parse(source), line };
  } catch (error) {
    if (error instanceof YAMLParseError) line = error.linePos?.[0].line;
    return { line: error instanceof TomlError ? error.line : line };
  }
}

/** Returns the content of a file, or undefined. A file that cannot be parsed remains in `files.manifests`. */
export function readManifest(files: ProjectFiles, path: string): unknown {
  if (!files.manifests.has(path) && files.has(path)) files.manifests.set(path, parseManifest(files, path));
  return files.manifests.get(path)?.tree;
}

const entriesOf = (node: unknown): [string, unknown][] =>
  node && typeof node === 'object' ? Object.entries(node) : [];

/** Returns the values at paths such as `a/b`, in the order of the paths. Lists are flattened, and `*` is any key. */
export function select(nodes: unknown, ...paths: readonly string[]): unknown[] {
  const children = (parents: unknown[], step: string): unknown[] =>
    parents.flatMap(entriesOf).flatMap(([key, value]) => (step === key || step === '*' ? value : []));
  return paths.flatMap((path) => path.split('/').reduce(children, [nodes].flat()));
}

/** Omits empty elements. */
export const textsAt = (nodes: unknown, ...paths: readonly string[]): string[] =>
  select(nodes, ...paths).flatMap((value) => (typeof value === 'string' && value) || []);
export const textAt = (nodes: unknown, ...paths: readonly string[]): string | undefined => textsAt(nodes, ...paths)[0];
export const entriesAt = (nodes: unknown, ...paths: readonly string[]): [string, unknown][] =>
  select(nodes, ...paths).flatMap(entriesOf);
