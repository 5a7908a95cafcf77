/** From a line of the code to its moments on the timeline. */
import type { SourceLine } from '../../src/protocol/history.ts';
import type { RunModel } from '../model/run-model.ts';
import { blamedOps } from './drawing-context.ts';

/**
 * Where the playhead is to go for a line, ns: to the operation that is to blame, if it is of this line, else to the line's
 * first; when it stands at one of them already, on to the next, and from the last round to the first. Nothing for a line
 * that did nothing in this run.
 * @param at where the playhead is, ns
 */
export function timeOfSourceLine(model: RunModel, line: SourceLine, at: number): number | undefined {
  const own = [...model.operations.values()]
    .filter((operation) => operation.line?.line === line.line && operation.line.file === line.file)
    .sort((a, b) => a.from - b.from);
  const here = own.findIndex(({ from }) => from === at);
  if (here >= 0) return own[(here + 1) % own.length]?.from;
  const guilty = blamedOps(model);
  return (own.find(({ op }) => guilty.has(op)) ?? own[0])?.from;
}
