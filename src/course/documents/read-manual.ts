/** Reads the packaged manual, and the guides, source files and samples that it links to. */
import { existsSync } from 'node:fs';
import { readFile } from 'node:fs/promises';
import { join, posix } from 'node:path';
import type { Language } from '../../common/text/text.ts';
import { commentsIn } from '../exercises/comment-language.ts';
import { isDocument, readDocument, unknownFile } from './read-document.ts';

/**
 * Returns the path of a page in the given language, or in English if it has no translation.
 * @param page an English page, such as `docs/authoring.md`. Any other value selects the index.
 */
export function manualPath(dist: string, page: unknown, language: Language): string {
  const isPage = typeof page === 'string' && /^docs\/[\w/-]+\.md$/.test(page) && existsSync(join(dist, page));
  const english = isPage ? `/${page}` : '/docs/README.md';
  const translated = english.replace(/md$/, `${language}.md`);
  return existsSync(join(dist, translated)) ? translated : english;
}

/**
 * @param path a path below `dist`, starting with '/'
 * @param language the language of code comments
 * @throws Error if the file does not exist or is not part of the manual.
 */
export async function readManualFile(dist: string, path: string, language: Language): Promise<Buffer> {
  const normal = posix.normalize(path);
  if (!/^\/(docs|samples|labs|patterns|libraries)\/[^\\]+$/.test(normal)) throw unknownFile(path);
  if (normal.startsWith('/samples/'))
    return Buffer.from(commentsIn(await readFile(join(dist, normal), 'utf8'), language, normal));
  if (!isDocument(normal)) return readFile(join(dist, normal));
  const content = await readDocument(dist, normal, language);
  return Buffer.from(normal.endsWith('.md') ? linkCitedPages(content, normal) : content);
}

/** Guides cite pages without linking to them, because the relative path differs between src/ and dist/. */
function linkCitedPages(guide: string, path: string): string {
  const top = posix.relative(posix.dirname(path), '/');
  return guide.replace(/`(docs\/[\w./-]+\.md)`/g, `[$1](${top}/$1)`);
}
