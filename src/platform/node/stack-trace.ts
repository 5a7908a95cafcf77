/** Which lines are a client's own code, and how they are named on a history. */
import { dirname, relative, sep } from 'node:path';
import { fileURLToPath } from 'node:url';
import type { SourceLine } from '../../protocol/history.ts';

/** What was made of a file that a stack has named: every command has a stack, and all stacks name the same few. */
const known = new Map<string, string | undefined>();

/** The first line of a stack that is neither ours nor a package's; `labs` is the folder of the labs. */
export function clientSourceLine(stack: string, labs: string): SourceLine | undefined {
  for (const frame of stack.split('\n')) {
    const found = /(?:^|[\s(])((?:file:\/\/|\/|[A-Za-z]:\\)[^()]*?):(\d+)(?::\d+)?\)?$/.exec(frame);
    if (!found?.[1]) continue;
    const id = `${labs} ${found[1]}`;
    if (!known.has(id)) known.set(id, clientSourceFile(found[1], labs));
    const file = known.get(id);
    if (file) return { file, line: Number(found[2]) };
  }
  return undefined;
}

/** A file (a path or a URL) as lines name it; undefined for one that is not the client's code. */
export function clientSourceFile(from: string, labs: string): string | undefined {
  const file = from.startsWith('file:') ? fileURLToPath(from) : from;
  const path = file.split(sep).join('/');
  // What was built lies beside this, also when the labs are those of the sources.
  if (path.includes('/node_modules/') || dirname(file) === import.meta.dirname) return undefined;
  const below = relative(dirname(labs), file).split(sep).join('/');
  // The learner's own is told by its whole path.
  if (below.startsWith('..')) return path;
  return /^(labs|patterns)\//.test(below) ? relative(labs, file).split(sep).join('/') : undefined;
}
