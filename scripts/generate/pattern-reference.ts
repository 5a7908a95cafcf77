/**
 * Generates the pattern API reference from src/patterns/. The page has each signature and a summary of its doc
 * comment, because the complete comments ship in the type declarations.
 */
import { globSync } from 'node:fs';
import { basename, join } from 'node:path';
import { root } from '../setup/project-paths.ts';
import { code } from './markdown.ts';
import { type Declaration, type Module, readModules } from './module-declarations.ts';

const nameOf = ({ file }: Module): string => basename(file, '.ts');

/** Returns an index of the modules, followed by a section for each. */
export function patternReference(): string {
  const files = globSync('src/patterns/*.ts', { cwd: root }).map((file) => join(root, file));
  const modules = readModules(join(root, 'scripts/generate/tsconfig.library.json'), files);
  modules.sort((a, b) => (nameOf(a) < nameOf(b) ? -1 : 1));
  const index = modules.map(nameOf).map((name) => `[${name}](#${name})`);
  return [`${index.join(' · ')}\n`, ...modules.map(moduleSection)].join('\n');
}

/** Formats a module's purpose and exports, with the types in a collapsed section. */
export function moduleSection(module: Module): string {
  const name = nameOf(module);
  const values = module.exports.filter(({ isType }) => !isType);
  const clients = module.exports.filter((type) => type.isType && isClient(type, name));
  const types = module.exports.filter((type) => type.isType && !clients.includes(type));
  const names = clients.map(({ signature }) => code(signature.split(' ')[1] ?? ''));
  const items = [...types.flatMap(listItem), ...(names.length > 0 ? [`- Clients: ${names.join(', ')}`] : [])];
  const blocks = [
    `## ${name}`,
    `${summaryOf(module.header.description)} [Source](../../src/patterns/${name}.ts)`,
    values.flatMap(listItem).join('\n'),
    ...(items.length > 0 ? ['<details><summary>Types</summary>', items.join('\n'), '</details>'] : []),
  ];
  return `${blocks.join('\n\n')}\n`;
}

/**
 * Returns whether an interface only describes a client that the caller already has. Such an interface copies a
 * library's methods without documenting them, or is a `Database`, which the `postgres` module provides.
 */
function isClient({ signature, members }: Declaration, module: string): boolean {
  if (/^interface Database\b/.test(signature)) return module !== 'postgres';
  return members.some((member) => !member.doc.description && /^\w+(<.*>)?\(/.test(member.signature));
}

/** Formats a declaration as a list item. Members without doc comments share a line. */
function listItem({ signature, doc, members }: Declaration): string[] {
  const returns = doc.tags.filter(({ tag }) => tag === 'returns').map(({ text }) => `Returns ${summaryOf(text)}`);
  // The name of an options type says as much as its comment.
  const summary = [summaryOf(doc.description).replace(/^Options for .*/, ''), ...returns].join(' ').trim();
  const plain = members.filter((member) => !member.doc.description);
  const nested = [
    ...(plain.length > 0 ? [`- ${plain.map((member) => code(member.signature)).join(', ')}`] : []),
    ...members.filter((member) => !plain.includes(member)).flatMap(listItem),
  ];
  return [`- ${code(signature)}${summary ? `: ${summary}` : ''}`, ...nested.map((line) => `  ${line}`)];
}

/** Returns a comment's first sentence, and any other sentence that states a default. */
function summaryOf(comment: string): string {
  const prose = comment.replace(/\{@link\s+([^}]+?)\s*\}/g, '`$1`').replace(/\s+/g, ' ');
  const sentences = prose.trim().split(/(?<=\.) /);
  return sentences.filter((sentence, i) => i === 0 || /\(default|By default/.test(sentence)).join(' ');
}
