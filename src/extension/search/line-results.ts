/** Groups the results of a search by line of the user's file, for display in the editor's gutter. */

import { caseLabels } from '../../common/faults/published-faults.ts';
import type { SourceLine } from '../../common/protocol/history.ts';
import { describePoint, type PointResult } from '../../common/protocol/injection-results.ts';
import { type Text, text } from '../../common/text/text.ts';

/** An injection point with its index in the search result. */
export interface NumberedPoint extends PointResult {
  readonly place: number;
}

export interface LineResult {
  /** The zero-based line number. */
  readonly line: number;
  readonly places: readonly NumberedPoint[];
  /** The combined outcome. `open` means that nothing failed, but some fault cases are untested or inconclusive. */
  readonly state: 'held' | 'broke' | 'open';
  /** A short annotation for the end of the line, or undefined if no fault case failed. */
  readonly short: Text | undefined;
}

/**
 * @param file the absolute path of the learner's file
 * @param blamed the lines that verdicts point to, which are marked as failed regardless of where the fault was
 * injected
 */
export function resultsByLine(
  file: string,
  places: readonly PointResult[],
  ...blamed: (SourceLine | undefined)[]
): readonly LineResult[] {
  const own = places.flatMap((place, i) => (place.line?.file === file ? [{ ...place, place: i }] : []));
  return [...Map.groupBy(own, ({ line }) => (line?.line ?? 1) - 1)].map(([line, at]) => {
    // List failures first, because they matter most to the user.
    const places = at.toSorted((a, b) => Number(hasFailure(b)) - Number(hasFailure(a)));
    const allPassed = at.every(({ trials }) => trials.every(({ outcome }) => outcome === 'holds'));
    const failed = at.some(hasFailure) || blamed.some((one) => one?.file === file && one.line === line + 1);
    return { line, places, state: failed ? 'broke' : allPassed ? 'held' : 'open', short: failureSummary(at) };
  });
}

function hasFailure({ trials }: PointResult): boolean {
  return trials.some(({ outcome }) => outcome === 'broke');
}

/** Returns a description of the first failure, followed by the number of additional failures. */
function failureSummary(points: readonly PointResult[]): Text | undefined {
  const results = points.flatMap((point) => point.trials.map((result) => ({ ...point, ...result })));
  const [first, ...others] = results.filter(({ outcome }) => outcome === 'broke');
  if (!first) return undefined;
  const [where, what] = [describePoint(first), caseLabels[first.name]];
  const more = others.length > 0 ? text(`, plus ${others.length} more`, `，另有 ${others.length} 处`) : text('', '');
  return text(
    `fails when ${first.process} ${what.en} (${where.en})${more.en}`,
    `${first.process} ${what['zh-cn']}时出错（${where['zh-cn']}）${more['zh-cn']}`,
  );
}
