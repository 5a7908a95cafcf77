/** Finds the user's line in a stack trace that a program has printed. */
import { basename, isAbsolute, relative } from 'node:path';
import type { SourceLine } from '../../common/protocol/history.ts';

/** Matches a frame of Python, and one of Node.js, Java or Go. */
const frame = /^\s+(?:File "(.+)", line (\d+)|(?:at (?:[^(]*\(|async )?)?(?:file:\/\/)?([^()]+?\.\w+):(\d+))/;
const library = /[\\/](?:node_modules|(?:site|dist)-packages|vendor)[\\/]/;

/**
 * Returns the innermost line of the project in the first trace that has one.
 * @param known paths of the user's files. Java prints only a file's name.
 */
export function failingLine(output: string, root: string, known: readonly string[]): SourceLine | undefined {
  let found: SourceLine | undefined;
  for (const printed of output.split('\n')) {
    if (found && !/^\s/.test(printed)) break;
    const [, inPython, pythonLine, name = inPython ?? '', line = pythonLine] = frame.exec(printed) ?? [];
    const isOwn = isAbsolute(name) && !relative(root, name).startsWith('..') && !library.test(name);
    const file = isOwn ? name : known.find((one) => basename(one) === name);
    if (!file) continue;
    found = { file, line: Number(line) };
    // Python prints the innermost frame last.
    if (!inPython) break;
  }
  return found;
}
