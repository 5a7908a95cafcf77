/** Decodes user-edited text files in the encodings that editors, shells and Windows produce. */
import { isUtf8 } from 'node:buffer';
import { HumanError } from '../../text/errors.ts';
import { text } from '../../text/text.ts';

/**
 * Detects the encoding from the byte-order mark. Without one, UTF-16 is recognized by the zero byte in a leading ASCII
 * character.
 */
export function encodingOf([first, second]: Uint8Array): 'utf-8' | 'utf-16le' | 'utf-16be' {
  if ((first === 0xff && second === 0xfe) || (first !== 0 && second === 0)) return 'utf-16le';
  if ((first === 0xfe && second === 0xff) || (first === 0 && second !== 0)) return 'utf-16be';
  return 'utf-8';
}

/**
 * Decodes text, removing the byte-order mark and normalizing line endings to '\n'.
 * @param file the file name, for the error message
 * @throws HumanError 'not-unicode' if the text is neither UTF-8 nor UTF-16, such as a file that Notepad saved as ANSI.
 */
export function decodeText(bytes: Uint8Array, file: string): string {
  try {
    return new TextDecoder(encodingOf(bytes), { fatal: true }).decode(bytes).replace(/\r\n?/g, '\n');
  } catch (cause) {
    throw notUtf8(file, { cause });
  }
}

/**
 * Decodes source code as UTF-8, UTF-16 or GBK, falling back to Windows-1252 so that decoding never fails. Removes the
 * byte-order mark and normalizes line endings to '\n'. Use {@link decodeText} instead if guessing the wrong encoding
 * would be harmful, for example when the text contains a path.
 */
export function decodeSource(bytes: Uint8Array): string {
  return new TextDecoder(guessEncoding(bytes)).decode(bytes).replace(/\r\n?/g, '\n');
}

/**
 * Like {@link encodingOf}, but also detects the legacy "ANSI" encodings used by Chinese and Western editions of
 * Windows. Statistical detectors such as chardet and jschardet misread source code that has only a few Chinese
 * characters.
 */
export function guessEncoding(bytes: Uint8Array): ReturnType<typeof encodingOf> | 'gb18030' | 'windows-1252' {
  const unicode = encodingOf(bytes);
  if (unicode !== 'utf-8' || isUtf8(bytes)) return unicode;
  const count = (encoding: string, pattern: RegExp): number =>
    new TextDecoder(encoding).decode(bytes).match(pattern)?.length ?? 0;
  // Western text can also be valid GBK, because an accented letter followed by an ASCII letter forms a GBK character.
  // To identify Chinese text, look for pairs of non-ASCII bytes, which encode the common Chinese characters.
  const hasPairs = count('windows-1252', /\P{ASCII}{2}/gu) * 4 > count('windows-1252', /\P{ASCII}/gu);
  if (hasPairs && count('gb18030', /\ufffd/g) === 0) return 'gb18030';
  const isMostlyUtf8 = count('utf-8', /\ufffd/g) * 2 < count('utf-8', /\P{ASCII}/gu);
  return isMostlyUtf8 ? 'utf-8' : 'windows-1252';
}

export function notUtf8(file: string, options?: ErrorOptions): HumanError {
  return new HumanError(
    'not-unicode',
    text(`${file} is not saved as UTF-8.`, `${file} 不是以 UTF-8 编码保存的。`),
    text(
      'In VS Code, run "Change File Encoding", then choose "Save with Encoding" and "UTF-8".',
      '请在 VS Code 中运行“更改文件编码”，选择“通过编码保存”，再选“UTF-8”。',
    ),
    options,
  );
}
