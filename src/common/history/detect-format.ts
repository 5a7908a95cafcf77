/** Opens a history or a shared page. The format is detected from the content, because files may be renamed. */
import { stat } from 'node:fs/promises';
import {
  fileTooLarge,
  maxBytes,
  maxHistoryLines,
  streamUserFile,
  tooManyLines,
} from '../platform/files/size-limits.ts';
import { decodeSource, encodingOf } from '../platform/files/text-encoding.ts';

/**
 * The number of bytes to examine when detecting the format. This limit leaves room for any comments or headers that a
 * browser or email client has inserted before the HTML.
 */
const headBytes = 4096;

/**
 * Yields a history as chunks of bytes, or a page as a single string with '\n' line endings.
 * @throws HumanError 'file-too-large' if the file exceeds a size limit. File system errors propagate unchanged.
 */
export async function* streamHistoryOrPage(path: string): AsyncGenerator<Buffer | string> {
  const held: Buffer[] = [];
  let size = 0;
  let page: boolean | undefined;
  for await (const chunk of streamUserFile(path, maxBytes.history)) {
    held.push(chunk);
    size += chunk.length;
    if (page === undefined && size >= headBytes) {
      const head = Buffer.concat(held);
      const fileSize = (await stat(path)).size;
      page = isPage(head);
      if (page && fileSize > maxBytes.page) throw fileTooLarge(path, maxBytes.page);
      // Counting lines requires a second read of the file. Pipes cannot be read twice, but they never report a size
      // large enough to trigger this check.
      if (fileSize > maxHistoryLines && encodingOf(head) === 'utf-8') await checkLineCount(path);
    }
    if (page === false) yield Buffer.concat(held.splice(0));
    else if (size > maxBytes.page) throw fileTooLarge(path, maxBytes.page);
  }
  const rest = Buffer.concat(held.splice(0));
  yield (page ?? isPage(rest)) ? decodeSource(rest) : rest;
}

/** Enforces the line limit up front, because counting lines is much faster than parsing them. */
async function checkLineCount(path: string): Promise<void> {
  let lines = 0;
  for await (const chunk of streamUserFile(path, maxBytes.history)) {
    for (let at = chunk.indexOf(0x0a); at !== -1; at = chunk.indexOf(0x0a, at + 1)) lines++;
    if (lines > maxHistoryLines) throw tooManyLines(path);
  }
}

function isPage(bytes: Buffer): boolean {
  const head = new TextDecoder(encodingOf(bytes)).decode(bytes.subarray(0, headBytes)).trimStart();
  return !/^"?\{/.test(head) && /^<|<(?:!doctype )?html\b/i.test(head);
}
