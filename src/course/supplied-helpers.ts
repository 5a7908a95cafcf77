/** Looks past the helpers that a single-file exercise contains, such as its JDBC wrapper, to the code that calls them. */
import { readdirSync, readFileSync } from 'node:fs';
import { extname, join } from 'node:path';
import { labsFolder } from '../common/platform/package-paths.ts';
import type { HistoryEvent, StackFrame } from '../common/protocol/history.ts';

const linesOf = (source: string): string[] => source.split('\n').map((line) => line.trim());

/** Attributes each command to its innermost caller whose line does not come from `src/labs/frames/`. */
export function withCallers(events: readonly HistoryEvent[], file: string, source = ''): HistoryEvent[] {
  const folder = join(labsFolder, 'frames');
  const helpers = readdirSync(folder).filter((name) => extname(name) === extname(file));
  const supplied = new Set(helpers.flatMap((name) => linesOf(readFileSync(join(folder, name), 'utf8'))));
  const lines = linesOf(source);
  const isOwn = (frame: StackFrame): boolean => frame.file !== file || !supplied.has(lines[frame.line - 1] ?? '\n');
  return events.map((event) => {
    if (event.type !== 'invoke' || !event.line) return event;
    const stack = event.stack?.filter(isOwn) ?? [];
    const [caller] = stack;
    return caller ? { ...event, line: { file: caller.file, line: caller.line }, stack } : event;
  });
}
