/** Parts of files that are made of something else, and not written by hand. */
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { root } from '../setup/project-paths.ts';

/** A page with this between `<!-- name -->` and `<!-- end of name -->`. @throws Error when it has no such place */
export function replaceSection(page: string, name: string, part: string): string {
  const begin = `<!-- ${name} -->\n`;
  const [from, to] = [page.indexOf(begin), page.indexOf(`<!-- end of ${name} -->`)];
  if (from === -1 || to < from) throw new Error(`A page has no place for '${name}'.`);
  return page.slice(0, from) + begin + part + page.slice(to);
}

/** A Markdown table. */
export function table(head: readonly string[], rows: readonly (readonly string[])[]): string {
  return [head, head.map(() => '---'), ...rows].map((cells) => `| ${cells.join(' | ')} |\n`).join('');
}

/** Changes a file of the project; one that is up to date is not touched. */
export function updateFile(file: string, change: (content: string) => string): void {
  const before = readFileSync(join(root, file), 'utf8');
  const after = change(before);
  if (after !== before) writeFileSync(join(root, file), after);
}
