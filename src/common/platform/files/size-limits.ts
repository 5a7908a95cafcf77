/** Size and nesting limits for the files that users supply. `docs/reference/files.md` lists them. */

import { readFileSync, statSync } from 'node:fs';
import { open } from 'node:fs/promises';
import { HumanError } from '../../text/errors.ts';
import { type Text, text } from '../../text/text.ts';

export const mebibyte: number = 1024 * 1024;

/** The largest input of each kind, in bytes. */
export const maxBytes = {
  lab: mebibyte,
  /** The limit for settings files, progress files, guides and source files. */
  text: 4 * mebibyte,
  history: 1024 * mebibyte,
  historyLine: 256 * mebibyte,
  /**
   * The size limit for an HTML page. The whole file is read into one string, and V8 limits strings to just under 512
   * MiB.
   */
  page: 500 * mebibyte,
} as const;

/** The maximum number of lines in a history. A limit is needed because the whole history is loaded into memory. */
export const maxHistoryLines = 2_000_000;

/** The maximum nesting depth for arrays and objects. Recursion to this depth fits within Node's default stack size. */
export const maxNesting = 1000;

/** An error message fragment for input that exceeds {@link maxNesting}. */
export const nestedTooDeeply: Text = text(
  `arrays and objects are nested more than ${maxNesting} levels deep`,
  `数组和对象的嵌套超过了 ${maxNesting} 层`,
);

/**
 * Streams a file of at most `limit` bytes. A regular file's size is checked before reading. Reading from a pipe fails
 * as soon as the limit is exceeded.
 * @throws HumanError 'file-too-large' if the limit is exceeded. File system errors are passed through unchanged.
 */
export async function* streamUserFile(file: string, limit: number): AsyncGenerator<Buffer> {
  const handle = await open(file);
  try {
    if ((await handle.stat()).size > limit) throw fileTooLarge(file, limit);
    let size = 0;
    for await (const chunk of handle.createReadStream({ autoClose: false }) as AsyncIterable<Buffer>) {
      size += chunk.length;
      if (size > limit) throw fileTooLarge(file, limit);
      yield chunk;
    }
  } finally {
    await handle.close();
  }
}

/**
 * Reads a whole file of at most `limit` bytes.
 * @throws the same errors as {@link streamUserFile}.
 */
export async function readUserFile(file: string, limit: number = maxBytes.text): Promise<Buffer> {
  const chunks: Buffer[] = [];
  for await (const chunk of streamUserFile(file, limit)) chunks.push(chunk);
  return Buffer.concat(chunks);
}

/** Like {@link readUserFile}, for a regular text file. */
export function readUserFileSync(file: string): Buffer {
  if (statSync(file).size > maxBytes.text) throw fileTooLarge(file, maxBytes.text);
  return readFileSync(file);
}

/**
 * Checks JSON or JSON5 text before it is parsed.
 * @throws HumanError 'file-too-deep'
 */
export function checkNesting(json: string, file: string): void {
  if (excessNestingAt(json) !== undefined) throw fileTooDeep(file);
}

/**
 * Returns the offset of the first bracket in JSON or JSON5 text that is nested deeper than `limit`, if there is one.
 */
export function excessNestingAt(json: string, limit: number = maxNesting): number | undefined {
  if (json.length <= limit) return undefined;
  const tokens = /[[\]{}"']|\/\/.*|\/\*/g;
  let depth = 0;
  for (let match = tokens.exec(json); match; match = tokens.exec(json)) {
    const [token] = match;
    if (token === '[' || token === '{') depth++;
    else if (token === ']' || token === '}') depth--;
    else if (!token.startsWith('//')) {
      const end = token === '/*' ? json.indexOf('*/', tokens.lastIndex) : closingQuote(json, token, tokens.lastIndex);
      if (end === -1) return undefined;
      tokens.lastIndex = end + token.length;
    }
    if (depth > limit) return match.index;
  }
  return undefined;
}

function closingQuote(json: string, quote: string, from: number): number {
  for (let at = json.indexOf(quote, from); at !== -1; at = json.indexOf(quote, at + 1)) {
    let backslashes = 0;
    while (json[at - backslashes - 1] === '\\') backslashes++;
    if (backslashes % 2 === 0) return at;
  }
  return -1;
}

export function fileTooLarge(file: string, limit: number): HumanError {
  const size = `${limit / mebibyte} MiB`;
  return new HumanError(
    'file-too-large',
    text(
      `${file} is larger than ${size}, the limit for this kind of file.`,
      `${file} 超过了此类文件的大小上限 ${size}。`,
    ),
    text('Check that this is the right file, or make it smaller.', '请确认没有选错文件，或减小文件的大小。'),
  );
}

export function fileTooDeep(file: string): HumanError {
  return new HumanError(
    'file-too-deep',
    text(`${file} cannot be read: ${nestedTooDeeply.en}.`, `无法读取 ${file}：${nestedTooDeeply['zh-cn']}。`),
    text('Remove the deeply nested value.', '请删除嵌套过深的值。'),
  );
}

export function tooManyLines(file: string): HumanError {
  const limit = maxHistoryLines.toLocaleString('en');
  return new HumanError(
    'file-too-large',
    text(
      `${file} has more than ${limit} lines, the limit for a history.`,
      `${file} 超过了历史文件的行数上限（${limit} 行）。`,
    ),
    text('Check that this is the right file.', '请确认没有选错文件。'),
  );
}
