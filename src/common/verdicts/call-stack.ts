/** Reads and formats the call stacks of commands. */
import type { SourceLine, StackFrame } from '../protocol/history.ts';

/** The number of frames that are recorded for a command. */
export const maxStackFrames = 6;

/** Where a command was issued. Older records and Go programs have a line but no stack. */
export interface CallSite {
  readonly line?: SourceLine | undefined;
  readonly stack?: StackFrame[] | undefined;
}

/** Copies the call site of a command or record. */
export function callSiteOf(site: CallSite | undefined): CallSite {
  return { line: site?.line, ...(site?.stack && { stack: site.stack }) };
}

/** Returns the known frames, innermost first. */
export function framesOf(site: CallSite | undefined): readonly StackFrame[] {
  return site?.stack ?? (site?.line ? [site.line] : []);
}

/** Returns whether the stack shows more than the line does. */
export function hasCallers(site: CallSite | undefined): boolean {
  return framesOf(site).length > (site?.line ? 1 : 0);
}

/** Returns false for a library frame whose source is not on disk, such as a class in a JAR. */
export function hasSource({ file, library }: StackFrame): boolean {
  return !library || /[/\\]/.test(file);
}

/**
 * Formats a recorded line, such as `src/locks.ts:48`.
 * @param folder paths inside this folder become relative
 */
export function lineText({ file, line }: SourceLine, folder?: string): string {
  const comparable = (path: string): string =>
    path.replaceAll('\\', '/').replace(/^[a-z]:/, (drive) => drive.toUpperCase());
  const prefix = folder === undefined ? '' : comparable(folder).replace(/\/?$/, '/');
  return `${comparable(file).startsWith(prefix) ? file.slice(prefix.length) : file}:${line}`;
}

/** Formats one line per frame, such as `at release (src/locks.ts:48)`. */
export function stackText(site: CallSite | undefined, folder?: string): string[] {
  return framesOf(site).map((frame) => {
    const place = lineText(frame, folder);
    return frame.name ? `at ${frame.name} (${place})` : `at ${place}`;
  });
}
