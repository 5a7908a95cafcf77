/**
 * The comments of the clients that a lab offers, in Chinese. They are replaced one for one where the code is shown, so that
 * a line stays the line that a verdict names. A unit test holds that none is missing and none is left over.
 */
import { readFile } from 'node:fs/promises';
import { join } from 'node:path';

/** The Chinese of each English comment in a lab's folder; none where it has no `comments.zh-cn.json`. */
export async function readTranslations(folder: string): Promise<ReadonlyMap<string, string>> {
  const json = await readFile(join(folder, 'comments.zh-cn.json'), 'utf8').catch(() => '{}');
  return new Map(Object.entries<string>(JSON.parse(json)));
}

/** Code with its comments in Chinese, as many lines as before; what has no Chinese stays. */
export function translateComments(code: string, chinese: ReadonlyMap<string, string>): string {
  return code.replace(
    /^([ \t]*(?:\/\*\*|\/\/| \*) )(.+?)( \*\/)?$/gm,
    (line, begin: string, words: string, end = '') => {
      const own = chinese.get(words);
      return own === undefined ? line : `${begin}${own}${end}`;
    },
  );
}
