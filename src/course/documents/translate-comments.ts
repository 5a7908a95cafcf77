/**
 * Translates the comments in a lab's client code into Chinese for display. Comments are replaced line by line, so that
 * the line numbers in verdicts stay valid. A unit test checks for missing and unused translations.
 */
import { existsSync, readFileSync } from 'node:fs';
import { join } from 'node:path';

export const translationsFile = 'comments.zh-cn.json';
/** Captures a comment's opening mark, its text and its closing mark. */
export const commentLine = /^([ \t]*(?:\/\*\*|\/\/| \*) )(.+?)( \*\/)?$/gm;

/** Reads a lab's English-to-Chinese comment map. The map is empty if the lab has no `comments.zh-cn.json`. */
export function readTranslations(folder: string): ReadonlyMap<string, string> {
  const file = join(folder, translationsFile);
  return new Map(existsSync(file) ? Object.entries<string>(JSON.parse(readFileSync(file, 'utf8'))) : []);
}

/**
 * Returns the code with its comments in Chinese and the same number of lines. Comments without a translation are
 * unchanged.
 */
export function translateComments(code: string, chinese: ReadonlyMap<string, string>): string {
  return code.replace(commentLine, (line, begin: string, comment: string, end = '') => {
    const translation = chinese.get(comment);
    return translation === undefined ? line : `${begin}${translation}${end}`;
  });
}
