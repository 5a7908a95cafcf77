/**
 * Recognizes the single-file starter that `dlab exercise --language` writes next to a project. Its first line holds a
 * checksum of the remaining lines, so any edit turns the file into the learner's own exercise.
 */
import { createHash } from 'node:crypto';
import { statSync } from 'node:fs';
import { readUserFileSync } from '../platform/files/size-limits.ts';
import { decodeSource } from '../platform/files/text-encoding.ts';

const checksumLine = /^\S+ dlab starter (\w+)\r?\n/;

/** Line endings are ignored, because Git may convert them. */
function checksumOf(code: string): string {
  return createHash('sha256').update(code.replaceAll('\r\n', '\n')).digest('hex').slice(0, 12);
}

/** @param comment the language's line comment marker */
export function withChecksum(code: string, comment: string): string {
  return `${comment} dlab starter ${checksumOf(code)}\n${code}`;
}

export function isUnchangedStarter(file: string): boolean {
  try {
    if (!statSync(file).isFile()) return false;
    const code = decodeSource(readUserFileSync(file));
    const [line, checksum] = checksumLine.exec(code) ?? [];
    return line !== undefined && checksum === checksumOf(code.slice(line.length));
  } catch {
    // The file is missing, or the run reports why it cannot be read.
    return false;
  }
}
