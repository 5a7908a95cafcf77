/** Finds the client's own code in stack traces and converts its paths to the form used in histories. */

import { dirname, isAbsolute, relative, sep } from 'node:path';
import { fileURLToPath } from 'node:url';
import type { SourceLine, StackFrame } from '../../protocol/history.ts';
import { maxStackFrames } from '../../verdicts/call-stack.ts';

/**
 * Matches `at name (path:1:2)`, `at path:1:2` and the `path:1` that precedes a syntax error. A path can contain
 * parentheses, so it starts at the first root and extends to the end of the line.
 */
const location = /^(?:\s*at (?:async )?(?:.*? \()??)?((?:file:\/\/|\/|[A-Za-z]:\\|\\\\).*?):(\d+)(?::\d+)?\)?$/;

/** Cache of resolved file names. Every command captures a stack trace, and the same few files appear in all of them. */
const known = new Map<string, string | undefined>();

/**
 * Returns the first stack frame in the client's code, skipping Distributed Lab internals and installed packages.
 * @param labs the labs folder
 */
export function clientSourceLine(stack: string, labs: string): SourceLine | undefined {
  const [first] = clientFrames(stack, labs);
  return first && { file: first.file, line: first.line };
}

/** Returns the innermost frames in the client's code. */
export function clientFrames(stack: string, labs: string): StackFrame[] {
  const frames: StackFrame[] = [];
  for (const frame of stack.split('\n')) {
    const found = location.exec(frame);
    if (!found?.[1] || frame.includes('(eval at ')) continue;
    const id = `${labs} ${found[1]}`;
    if (!known.has(id)) known.set(id, clientSourceFile(found[1], labs));
    const file = known.get(id);
    if (!file) continue;
    const name = /^\s*at (?:async )?(?:Object\.|Module\.)?((?:new )?[^\s<(/\\]+)(?: \[as .*\])? \(/.exec(frame)?.[1];
    if (frames.push({ file, line: Number(found[2]), ...(name && { name }) }) === maxStackFrames) break;
  }
  return frames;
}

/** Converts a path or URL to the file name used in histories. Returns undefined if the file is not client code. */
export function clientSourceFile(from: string, labs: string): string | undefined {
  const file = from.startsWith('file:') ? fileURLToPath(from) : from;
  const path = file.split(sep).join('/');
  // Skip this module's folder too. It contains the bundled internal code, even when the labs are loaded from source.
  if (path.includes('/node_modules/') || dirname(file) === import.meta.dirname) return undefined;
  const below = relative(dirname(labs), file).split(sep).join('/');
  // The learner's files are identified by their absolute paths. On Windows, they may be on another drive.
  if (below.startsWith('..') || isAbsolute(below)) return path;
  return /^(labs|patterns)\//.test(below) ? relative(labs, file).split(sep).join('/') : undefined;
}
