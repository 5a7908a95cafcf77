/** Chooses the rows of a sequence diagram that are shown. */
import { heights, type LayoutOptions, layoutOf } from './layout.ts';
import { essential, type Sequence, type SequenceRow } from './model/sequence-types.ts';

/** The maximum number of rows in the page at once. */
const maxRows = 300;

/** Returns the row that did or prevented the damage, or else the blamed row. */
export function decisiveRow({ rows }: Sequence): SequenceRow | undefined {
  return rows.find(({ role }) => role === 'damage' || role === 'protection') ?? rows.find(({ role }) => role);
}

/** Returns the essential rows, and as many of the next most important rows as fit in `height` pixels. */
export function keyRows(sequence: Sequence, height: number, options: LayoutOptions): SequenceRow[] {
  const { rows, participants } = sequence;
  const center = (decisiveRow(sequence) ?? rows[0])?.time ?? 0;
  const distance = ({ time }: SequenceRow): number => Math.abs(time - center);
  const ranked = rows.toSorted((a, b) => b.priority - a.priority || distance(a) - distance(b));
  const shown: SequenceRow[] = [];
  for (const row of ranked.slice(0, maxRows)) {
    const isOptional = row.priority < essential && shown.length > 0;
    if (isOptional && (row.priority === 0 || layoutOf(participants, [...shown, row], options).height > height)) break;
    shown.push(row);
  }
  return shown.sort((a, b) => a.time - b.time);
}

/** Returns the rows of a live run. Once the run is long, each new row moves all the others, so only those that fit are drawn. */
export function latestRows({ rows, omitted }: Sequence, height: number): readonly SequenceRow[] {
  return omitted === 0 ? rows : rows.slice(-Math.ceil(height / (heights.line + heights.rowPadding)));
}

/** Returns the page of consecutive rows that contains the row at `index`. */
export function pageAt({ rows }: Sequence, index: number): SequenceRow[] {
  const start = Math.floor(Math.max(0, index) / maxRows) * maxRows;
  return rows.slice(start, start + maxRows);
}
