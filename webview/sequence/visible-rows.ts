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
  const candidates = ranked.slice(0, maxRows).filter(({ priority }, i) => priority > 0 || i === 0);
  // Each row adds to the height, so search for the longest prefix that fits.
  let fitting = Math.max(1, candidates.filter(({ priority }) => priority >= essential).length);
  let limit = Math.min(candidates.length, maxRowsIn(height));
  while (fitting < limit) {
    const count = Math.ceil((fitting + limit) / 2);
    if (layoutOf(participants, candidates.slice(0, count), options).height > height) limit = count - 1;
    else fitting = count;
  }
  return candidates.slice(0, fitting).sort((a, b) => a.time - b.time);
}

function maxRowsIn(height: number): number {
  return Math.ceil(height / (heights.line + heights.rowPadding));
}

/** Returns the rows of a live run. Once the run is long, each new row moves all the others, so only those that fit are drawn. */
export function latestRows({ rows, omitted }: Sequence, height: number): readonly SequenceRow[] {
  return omitted === 0 ? rows : rows.slice(-maxRowsIn(height));
}

/** Returns the page of consecutive rows that contains the row at `index`. */
export function pageAt({ rows }: Sequence, index: number): SequenceRow[] {
  const start = Math.floor(Math.max(0, index) / maxRows) * maxRows;
  return rows.slice(start, start + maxRows);
}
