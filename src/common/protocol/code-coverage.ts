/** The parts of the learner's code that a fault search executed, and the text that describes them. */
import * as v from 'valibot';
import { type Text, text } from '../text/text.ts';
import { sourceLine } from './history.ts';

const count = v.pipe(v.number(), v.integer(), v.minValue(0));
const { file, line } = sourceLine.entries;
const ratio = v.object({ executed: count, total: count });

export const coverageReport = v.object({
  /** Counts executable lines. A partly executed line counts as executed. */
  lines: ratio,
  branches: ratio,
  files: v.array(
    v.object({
      file,
      /** The executable lines that no run executed, in ascending order. */
      unexecuted: v.array(line),
      /** The executed lines that contain a branch that no run took, such as the callback in `.catch(() => false)`. */
      partial: v.array(line),
    }),
  ),
});
export type CoverageReport = v.InferOutput<typeof coverageReport>;

export const gapKinds = ['unexecuted', 'partial'] as const;
export type GapKind = (typeof gapKinds)[number];

export const gapLabels: Readonly<Record<GapKind, Text>> = {
  unexecuted: text('Never executed', '从未执行'),
  partial: text('Partly executed', '部分执行'),
};

export const incompleteCoverage: Text = text(
  'The search is incomplete, so a longer search may reach more of the code.',
  '搜索尚未完成，延长搜索时间可能会执行到更多代码。',
);

/**
 * Returns the coverage to show for a search. A search that found a failure stopped early, so the lines that it did not
 * execute say nothing about the code.
 */
export function coverageToShow(result: {
  readonly found: boolean;
  readonly coverage?: CoverageReport | undefined;
}): CoverageReport | undefined {
  return result.found ? undefined : result.coverage;
}

export interface LineRange {
  readonly first: number;
  /** The range as text, such as '7' or '12–14'. */
  readonly label: string;
}

export interface CoverageGap {
  readonly kind: GapKind;
  readonly file: string;
  readonly ranges: readonly LineRange[];
}

/** Lists the untested lines by kind and file, with consecutive lines merged into ranges. */
export function coverageGaps({ files }: CoverageReport): CoverageGap[] {
  return gapKinds
    .flatMap((kind) => files.map((entry) => ({ kind, file: entry.file, ranges: rangesOf(entry[kind]) })))
    .filter(({ ranges }) => ranges.length > 0);
}

function rangesOf(lines: readonly number[]): LineRange[] {
  const ends = lines.filter((line, i) => lines[i + 1] !== line + 1);
  return lines
    .filter((line, i) => lines[i - 1] !== line - 1)
    .map((first, i) => ({ first, label: first === ends[i] ? `${first}` : `${first}–${ends[i]}` }));
}

/** @param complete Whether the search ran everything that it planned. */
export function describeCoverage(report: CoverageReport, complete: boolean): Text {
  const { executed, total } = report.lines;
  const en = `The search executed ${executed} of ${total} executable ${total === 1 ? 'line' : 'lines'}.`;
  const zh = `搜索执行了 ${total} 行可执行代码中的 ${executed} 行。`;
  if (coverageGaps(report).length === 0) return text(en, zh);
  const review =
    executed === total
      ? text('Some of their branches never ran.', '其中有些分支从未执行。')
      : text('Review the untested code yourself.', '未测试到的代码需要你自行检查。');
  const advice = complete ? review : incompleteCoverage;
  return text(`${en} ${advice.en}`, zh + advice['zh-cn']);
}
