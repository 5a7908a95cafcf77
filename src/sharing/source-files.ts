/** The code that a run has to do with, as it goes with it. */
import { stat } from 'node:fs/promises';
import { isAbsolute } from 'node:path';
import { documentPath, readDocument } from '../course/documents/read-document.ts';
import { readUserFile } from '../platform/files/size-limits.ts';
import { decodeSource } from '../platform/files/text-encoding.ts';
import { isReadable } from '../platform/programming-languages.ts';
import type { History, SourceLine } from '../protocol/history.ts';
import type { SharedFile } from '../protocol/shared-run.ts';
import { text } from '../protocol/text.ts';

/** Where code is found. */
export interface SourceLocations {
  /** The folder that has those of our labs and patterns. */
  readonly package: string;
  /** Whether a file of the machine belongs to the run. A history, which anybody may have written, names any. */
  readonly isOwn: (file: string) => boolean;
}

/** The files that the lines of a history are in, each once. */
export function filesNamed({ events }: History): string[] {
  const lines = events.flatMap((event): SourceLine[] => {
    const line = 'line' in event && event.line ? [event.line] : [];
    return event.type === 'verdict' ? [...line, ...(event.places ?? []).map((place) => place.line)] : line;
  });
  return [...new Set(lines.map(({ file }) => file))];
}

/**
 * Reads files of code; those that are not there are left out.
 * @param files as a history names them
 * @param startedAt of the run, ISO 8601
 */
export async function readFiles(
  files: readonly string[],
  startedAt: string,
  shelves: SourceLocations,
): Promise<SharedFile[]> {
  const read = await Promise.all(files.map((file) => readShared(file, Date.parse(startedAt), shelves)));
  return read.filter((file) => file !== undefined);
}

/** @param startedAt of the run, ms since 1970 */
async function readShared(file: string, startedAt: number, shelves: SourceLocations): Promise<SharedFile | undefined> {
  try {
    if (!isAbsolute(file)) {
      const read = (language: 'en' | 'zh-cn'): Promise<string> =>
        readDocument(shelves.package, documentPath(file), language);
      return { file, code: text(await read('en'), await read('zh-cn')), isNewer: false };
    }
    // Whoever wrote the history may have named a file with passwords.
    if (!isReadable(file) || !shelves.isOwn(file)) return undefined;
    const [code, { mtimeMs }] = await Promise.all([readUserFile(file).then(decodeSource), stat(file)]);
    return { file, code: text(code, code), isNewer: mtimeMs > startedAt };
  } catch {
    // Moved or deleted since: the run is shown without it.
    return undefined;
  }
}
