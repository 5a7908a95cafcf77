/** Provides the labs' code and guides as read-only documents, such as `distributed-lab:/labs/redis-lock/naive.ts`. */

import { readFile } from 'node:fs/promises';
import { dirname, join, posix } from 'node:path';
import { labsFolder } from '../../common/platform/package-paths.ts';
import { HumanError } from '../../common/text/errors.ts';
import { type Language, text } from '../../common/text/text.ts';
import { solutionCode } from '../exercises/solution-code.ts';
import { withClientCode } from '../exercises/starter-client.ts';
import { starterCode } from '../exercises/starter-code.ts';
import { readTranslations, translateComments } from './translate-comments.ts';

/**
 * Matches the packaged files that users are allowed to open: guides and the source code of labs, patterns and library
 * clients.
 */
const readable = /^\/((labs|patterns)\/[^?#\\]+\.(ts|md|go|java|py)|libraries\/[\w-]+\/(lock|Client)\.\w+)$/;

export function isDocument(path: string): boolean {
  return readable.test(path);
}

/**
 * Returns the document path for a file named in a history or the catalog.
 * @param file a '/'-separated path relative to the labs folder
 * @throws HumanError 'unknown-file' if the file does not belong to a lab, pattern or library client.
 */
export function documentPath(file: string): string {
  const path = posix.join('/labs', file);
  if (!readable.test(path)) throw unknownFile(file);
  return path;
}

/**
 * Reads a document.
 * @param dist the package's dist folder
 * @param path a path from {@link documentPath} or from a restored editor tab
 * @param language the language of code comments; guides have a separate file for each language
 * @throws HumanError 'unknown-file' if the path is not allowed or cannot be read.
 */
export async function readDocument(dist: string, path: string, language: Language = 'en'): Promise<string> {
  const normal = posix.normalize(path);
  if (!readable.test(normal)) throw unknownFile(path);
  try {
    const content = await readFile(join(dist, normal), 'utf8');
    if (normal.endsWith('.md')) return forReader(content);
    if (/^\/labs\/.+\.(go|java|py)$/.test(normal))
      return (
        starterCode(join(dist, normal), join(dist, 'labs'), language)?.bare ?? solutionCode(content, language, normal)
      );
    if (normal.endsWith('/exercise.ts')) return withClientCode(join(dist, normal));
    return language === 'en'
      ? content
      : translateComments(content, readTranslations(join(dist, posix.dirname(normal))));
  } catch (error) {
    throw unknownFile(path, { cause: error });
  }
}

/** @param file a '/'-separated path relative to the labs folder */
export function readLabFile(file: string, language?: Language): Promise<string> {
  return readDocument(dirname(labsFolder), documentPath(file), language);
}

/**
 * Removes the heading attributes from a guide, and adds the title of the related scene below each follow-up question.
 */
function forReader(guide: string): string {
  const titles = new Map([...guide.matchAll(/^## (.+?) *\{#([\w-]+)[^}]*\} *$/gm)].map(([, title, id]) => [id, title]));
  return guide.replace(/^(#+ .+?) *\{([^}]+)\} *$/gm, (_, heading: string, attributes: string) => {
    const scene = /^scene=([\w-]+)/.exec(attributes)?.[1];
    const title = titles.get(scene);
    return title === undefined ? heading : `${heading}\n\n*→ ${title}*`;
  });
}

/** Returns the error for a file that cannot be opened as a lab document. */
export function unknownFile(file: string, options?: ErrorOptions): HumanError {
  return new HumanError(
    'unknown-file',
    text(`${file} is not a lab file.`, `${file} 不是实验中的文件。`),
    text(
      'It may belong to another version of the extension. Run the scene again.',
      '它可能来自扩展的其他版本：请重新运行场景。',
    ),
    options,
  );
}
