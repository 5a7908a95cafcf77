/** Reads and formats the call stacks of commands. */
import type { SourceLine, StackFrame } from './history.ts';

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
  return !library || file.includes('/');
}

/**
 * Formats one line per frame, such as `at release (src/locks.ts:48)`.
 * @param folder paths inside this folder become relative
 */
export function stackText(site: CallSite | undefined, folder?: string): string[] {
  const prefix = folder?.replaceAll('\\', '/').replace(/\/?$/, '/') ?? '';
  return framesOf(site).map(({ file, line, name }) => {
    const place = `${file.startsWith(prefix) ? file.slice(prefix.length) : file}:${line}`;
    return name ? `at ${name} (${place})` : `at ${place}`;
  });
}
