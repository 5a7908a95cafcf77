/** The labs' code and guides as read-only documents (`distributed-lab:/labs/redis-lock/naive.ts`): which there are, and their text. */

import { readFile } from 'node:fs/promises';
import { join, posix } from 'node:path';
import { HumanError } from '../../protocol/errors.ts';
import type { Language } from '../../protocol/text.ts';
import { text } from '../../protocol/text.ts';
import { readTranslations, translateComments } from './translate-comments.ts';

/** What a document may be: code and guides of labs and patterns, the clients of libraries, nothing else of the package. */
const readable = /^\/((labs|patterns)\/[^?#\\]+\.(ts|md)|libraries\/[\w-]+\/(lock|Client)\.\w+)$/;

/**
 * The document's path of a file that a history or the catalogue names.
 * @param file '/'-separated, relative to the folder of labs
 * @throws HumanError 'unknown-file' when it is no file of the labs or of the patterns
 */
export function documentPath(file: string): string {
  const path = posix.join('/labs', file);
  if (!readable.test(path)) throw unknownFile(file);
  return path;
}

/**
 * Reads a document.
 * @param dist the package's dist folder
 * @param path as {@link documentPath} made it, or as a restored editor has it
 * @param language of the comments; a guide has a file for each
 * @throws HumanError 'unknown-file'
 */
export async function readDocument(dist: string, path: string, language: Language = 'en'): Promise<string> {
  const normal = posix.normalize(path);
  if (!readable.test(normal)) throw unknownFile(path);
  try {
    const content = await readFile(join(dist, normal), 'utf8');
    if (normal.endsWith('.md')) return forReader(content);
    return language === 'en'
      ? content
      : translateComments(content, await readTranslations(join(dist, posix.dirname(normal))));
  } catch (error) {
    throw unknownFile(path, { cause: error });
  }
}

/** A guide without what its headings say to the panel; a question that a scene answers names the scene by its title. */
function forReader(guide: string): string {
  const titles = new Map([...guide.matchAll(/^## (.+?) *\{#([\w-]+)[^}]*\} *$/gm)].map(([, title, id]) => [id, title]));
  return guide.replace(/^(#+ .+?) *\{([^}]+)\} *$/gm, (_, heading: string, given: string) => {
    const scene = /^scene=([\w-]+)/.exec(given)?.[1];
    const title = titles.get(scene);
    return title === undefined ? heading : `${heading}\n\n*→ ${title}*`;
  });
}

/** What is said of a file that is nobody's business. */
export function unknownFile(file: string, options?: ErrorOptions): HumanError {
  return new HumanError(
    'unknown-file',
    text(`${file} is not a file of the labs.`, `${file} 不是实验中的文件。`),
    text(
      'It may be of another version of the extension: run the scene again.',
      '它可能来自扩展的其他版本：请重新运行场景。',
    ),
    options,
  );
}
