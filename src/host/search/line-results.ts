/** Groups the results of a search by line of the user's file, for display in the editor's gutter. */
import type { SourceLine } from '../../protocol/history.ts';
import { describePoint, type PointResult } from '../../protocol/injection-results.ts';
import { caseLabels } from '../../protocol/published-faults.ts';
import { type Text, text } from '../../protocol/text.ts';

/** A place on a line, with its number in what the search has told. */
export interface NumberedPoint extends PointResult {
  readonly place: number;
}

export interface LineResult {
  /** From 0. */
  readonly line: number;
  readonly places: readonly NumberedPoint[];
  /** open: nothing broke so far, and not all was tried, or some of it proved nothing. */
  readonly state: 'held' | 'broke' | 'open';
  /** A few words for the end of the line; nothing where all held. */
  readonly short: Text | undefined;
}

/**
 * @param file the learner's, an absolute path
 * @param blamed the line that the verdict points to: it has not held, wherever the fault struck that showed it
 */
export function resultsByLine(
  file: string,
  places: readonly PointResult[],
  blamed?: SourceLine,
): readonly LineResult[] {
  const own = places.flatMap((place, i) => (place.line?.file === file ? [{ ...place, place: i }] : []));
  return [...Map.groupBy(own, ({ line }) => (line?.line ?? 1) - 1)].map(([line, at]) => {
    // What broke is what somebody looks for.
    const places = at.toSorted((a, b) => Number(hasBroken(b)) - Number(hasBroken(a)));
    const isOver = at.every(({ trials }) => trials.every(({ outcome }) => outcome === 'holds'));
    const isWrong = at.some(hasBroken) || (blamed?.file === file && blamed.line === line + 1);
    return { line, places, state: isWrong ? 'broke' : isOver ? 'held' : 'open', short: failureSummary(at) };
  });
}

function hasBroken({ trials }: PointResult): boolean {
  return trials.some(({ outcome }) => outcome === 'broke');
}

/** Describes the first failure and counts the others. */
function failureSummary(points: readonly PointResult[]): Text | undefined {
  const results = points.flatMap((point) => point.trials.map((result) => ({ ...point, ...result })));
  const [first, ...others] = results.filter(({ outcome }) => outcome === 'broke');
  if (!first) return undefined;
  const [where, what] = [describePoint(first), caseLabels[first.name]];
  const more = others.length > 0 ? text(` and ${others.length} more`, `，另有 ${others.length} 处`) : text('', '');
  return text(
    `breaks when ${first.process} ${what.en} (${where.en})${more.en}`,
    `${first.process} ${what['zh-cn']}时出错（${where['zh-cn']}）${more['zh-cn']}`,
  );
}
