/** Utilities for updating generated sections in source-controlled files. */
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { root } from '../setup/project-paths.ts';

/**
 * Replaces the text between the markers `<!-- name -->` and `<!-- end of name -->` with `part`, and returns the updated
 * page.
 * @throws Error if either marker is missing.
 */
export function replaceSection(page: string, name: string, part: string): string {
  const begin = `<!-- ${name} -->\n`;
  const [from, to] = [page.indexOf(begin), page.indexOf(`<!-- end of ${name} -->`)];
  if (from === -1 || to < from)
    throw new Error(`The page has no generated section named '${name}'. Restore its start and end markers.`);
  return page.slice(0, from) + begin + part + page.slice(to);
}

/** Formats a Markdown table. */
export function table(head: readonly string[], rows: readonly (readonly string[])[]): string {
  return [head, head.map(() => '---'), ...rows].map((cells) => `| ${cells.join(' | ')} |\n`).join('');
}

/** Applies `change` to a project file. Skips the write if the content is unchanged. */
export function updateFile(file: string, change: (content: string) => string): void {
  const before = readFileSync(join(root, file), 'utf8');
  const after = change(before);
  if (after !== before) writeFileSync(join(root, file), after);
}
