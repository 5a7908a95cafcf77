/** Collects the source files to include with a shared run. */

import { isAbsolute } from 'node:path';
import { readAsItRan } from '../../common/history/source-copies.ts';
import { decodeSource } from '../../common/platform/files/text-encoding.ts';
import type { History, RunHeader, SourceLine } from '../../common/protocol/history.ts';
import type { SharedFile } from '../../common/protocol/shared-run.ts';
import type { Position } from '../../common/protocol/step/step-state.ts';
import { registerSource } from '../../common/redaction/process-secrets.ts';
import { text } from '../../common/text/text.ts';
import type { CallSite } from '../../common/verdicts/call-stack.ts';
import { isReadable } from '../../common/workspace/programming-languages.ts';
import { documentPath, readDocument } from '../documents/read-document.ts';

/** The locations to search for source files. */
export interface SourceLocations {
  /** The folder that contains the built-in labs and patterns. */
  readonly package: string;
  /** Returns whether a local file belongs to the run. A history is untrusted and can name any file. */
  readonly isOwn: (file: string) => boolean;
}

/** Returns the source lines that a history or a position refers to, except those of installed packages. */
export function citedLines({ events }: History, position?: Position): SourceLine[] {
  const sites = events.flatMap((event): CallSite[] => {
    if (event.type === 'verdict') return [event, ...(event.places ?? []), ...(event.finding?.statements ?? [])];
    return 'line' in event ? [event] : [];
  });
  if (position) sites.push(...position.played, ...position.actors.flatMap(({ steps }) => steps));
  const callers = sites.flatMap(({ stack = [] }) => stack.filter(({ library }) => !library));
  return [...sites.flatMap(({ line }) => line ?? []), ...callers];
}

/** Blanks the lines that are not cited, so that the others keep their numbers. */
export function excerptOf({ file, code }: SharedFile, cited: readonly SourceLine[]): SharedFile {
  const numbers = new Set(cited.filter((one) => one.file === file).map(({ line }) => line));
  const lines = code.en.split(/\r?\n/).map((line, i) => (numbers.has(i + 1) ? line : ''));
  const excerpt = lines.join('\n').trimEnd();
  return { file, code: text(excerpt, excerpt), isExcerpt: true };
}

/**
 * Reads source files as they were during a run, skipping any whose text is no longer known.
 * @param files paths as they appear in the history
 */
export async function readFiles(
  files: readonly string[],
  run: RunHeader,
  locations: SourceLocations,
): Promise<SharedFile[]> {
  const read = await Promise.all(files.map((file) => readShared(file, run, locations)));
  return read.filter((file) => file !== undefined);
}

async function readShared(file: string, run: RunHeader, locations: SourceLocations): Promise<SharedFile | undefined> {
  try {
    if (!isAbsolute(file)) {
      const read = (language: 'en' | 'zh-cn'): Promise<string> =>
        readDocument(locations.package, documentPath(file), language);
      return { file, code: text(await read('en'), await read('zh-cn')) };
    }
    // Read only files that belong to the run, because a malicious history could refer to a file that contains
    // passwords.
    if (!isReadable(file) || !locations.isOwn(file)) return undefined;
    const code = decodeSource(await readAsItRan(file, run));
    registerSource(code);
    return { file, code: text(code, code) };
  } catch {
    return undefined;
  }
}
