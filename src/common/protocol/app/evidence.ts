/** The evidence that Break My Service adds to a verdict. */
import * as v from 'valibot';
import { lesson } from '../lesson.ts';
import { type Text, text } from '../text.ts';

/** The `lab` field in the header of a history that Break My Service recorded. Its `scene` is the scenario's name. */
export const appLabId = 'my-service';

/** The operation that contains the commands that a process sends outside any request. */
export const backgroundOperation = 'background';

export const offendingRows = v.object({
  columns: v.array(v.string()),
  /** The first rows, with each value as text. */
  values: v.array(v.array(v.nullable(v.string()))),
  /** The number of rows, including those that `values` omits. */
  total: v.number(),
});
export type OffendingRows = v.InferOutput<typeof offendingRows>;

export const appFinding = v.object({
  /** The name of the violated invariant, or of the warning that `failOn` turned into a failure. */
  invariant: v.string(),
  /** The rows that a query returned, or the responses that violate a condition. */
  rows: v.optional(offendingRows),
  /** The output of a failed command. */
  output: v.optional(v.string()),
  lesson: v.optional(lesson),
  /** Set if the user has not accepted the invariant. Such a finding is neither a failure nor a pass. */
  proposed: v.optional(v.literal(true)),
});
export type AppFinding = v.InferOutput<typeof appFinding>;

export const reviewLabel: Text = text('Difference to review', '待确认的差异');

export const reviewNotice: Text = text(
  `${reviewLabel.en}: this is not a pass, but it fails a build only after you accept the invariant.`,
  `${reviewLabel['zh-cn']}：这不算通过；接受该不变量之后，它才会使构建失败。`,
);

/** Formats rows as a plain text table, with the column names first. */
export function rowLines(rows: OffendingRows | undefined): string[] {
  if (!rows) return [];
  const table = [rows.columns, ...rows.values.map((row) => row.map((value) => value ?? 'NULL'))];
  const widths = rows.columns.map((_, i) => Math.max(...table.map((row) => row[i]?.length ?? 0)));
  const lines = table.map((row) =>
    row
      .map((value, i) => value.padEnd(widths[i] ?? 0))
      .join(' | ')
      .trimEnd(),
  );
  return rows.total > rows.values.length ? [...lines, `… (+${rows.total - rows.values.length})`] : lines;
}
