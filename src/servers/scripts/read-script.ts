/** Reads a script as bytes, because a MySQL dump contains binary values that are not text in any encoding. */
import { promisify } from 'node:util';
import { gunzip } from 'node:zlib';
import { mebibyte, readUserFile } from '../../common/platform/files/size-limits.ts';
import { encodingOf } from '../../common/platform/files/text-encoding.ts';
import { text } from '../../common/text/text.ts';
import { cannotRead, ScriptError } from './session.ts';

export const maxScriptBytes: number = 256 * mebibyte;

/**
 * Decompresses gzip, converts UTF-16 to UTF-8 and removes the byte-order mark. CRLF is kept, as it can be in a value.
 * @throws ScriptError
 */
export async function readScript(path: string, name: string): Promise<Buffer> {
  let bytes: Buffer;
  const startsWith = (magic: string): boolean => bytes.toString('latin1', 0, magic.length) === magic;
  try {
    bytes = await readUserFile(path, maxScriptBytes);
    if (startsWith('\x1f\x8b')) bytes = await promisify(gunzip)(bytes, { maxOutputLength: maxScriptBytes });
    const encoding = encodingOf(bytes);
    if (encoding !== 'utf-8') bytes = Buffer.from(new TextDecoder(encoding, { fatal: true }).decode(bytes));
  } catch (error) {
    throw cannotRead(name, error as NodeJS.ErrnoException);
  }
  if (['PGDMP', 'toc.dat\0', 'PK\x03\x04'].some(startsWith))
    throw new ScriptError('archive', text(`${name} is an archive, not SQL`, `${name} 是归档文件，不是 SQL`));
  while (startsWith('\xef\xbb\xbf')) bytes = bytes.subarray(3);
  const hasOnlyCr = !bytes.includes('\n') && bytes.includes(';\r');
  return hasOnlyCr ? Buffer.from(bytes.map((byte) => (byte === 13 ? 10 : byte))) : bytes;
}
