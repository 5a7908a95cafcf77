/** Maps a source line to its operations on the timeline. */
import type { SourceLine } from '../../src/common/protocol/history.ts';
import type { RunModel } from '../model/run-model.ts';
import { blamedOps } from './drawing-context.ts';

/**
 * Returns the start time of an operation issued by a source line, in nanoseconds. Prefers the operation blamed by the
 * verdict, and falls back to the line's first operation. If the playhead is already at one of the line's operations,
 * cycles to the next operation. Returns undefined if the line issued no operations in this run.
 * @param at the current playhead time in nanoseconds
 */
export function timeOfSourceLine(model: RunModel, line: SourceLine, at: number): number | undefined {
  const own = [...model.operations.values()]
    .filter((operation) => operation.line?.line === line.line && operation.line.file === line.file)
    .sort((a, b) => a.from - b.from);
  const here = own.findIndex(({ from }) => from === at);
  if (here >= 0) return own[(here + 1) % own.length]?.from;
  const blamedIds = blamedOps(model);
  return (own.find(({ op }) => blamedIds.has(op)) ?? own[0])?.from;
}
