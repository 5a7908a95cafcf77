/**
 * Translates the comments in a lab's client code into Chinese for display. Comments are replaced line by line, so that
 * the line numbers in verdicts stay valid. A unit test checks for missing and unused translations.
 */
import { readFile } from 'node:fs/promises';
import { join } from 'node:path';

export const translationsFile = 'comments.zh-cn.json';

/** Reads a lab's English-to-Chinese comment map. The map is empty if the lab has no `comments.zh-cn.json`. */
export async function readTranslations(folder: string): Promise<ReadonlyMap<string, string>> {
  const json = await readFile(join(folder, translationsFile), 'utf8').catch(() => '{}');
  return new Map(Object.entries<string>(JSON.parse(json)));
}

/**
 * Returns the code with its comments in Chinese and the same number of lines. Comments without a translation are
 * unchanged.
 */
export function translateComments(code: string, chinese: ReadonlyMap<string, string>): string {
  return code.replace(
    /^([ \t]*(?:\/\*\*|\/\/| \*) )(.+?)( \*\/)?$/gm,
    (line, begin: string, comment: string, end = '') => {
      const translation = chinese.get(comment);
      return translation === undefined ? line : `${begin}${translation}${end}`;
    },
  );
}
