/** Ranks rows by how much they help to explain the verdict. */
import { type DraftRow, rowFor, weights } from './draft-row.ts';
import type { RunIndex } from './run-index.ts';
import { essential } from './sequence-types.ts';

/** The number of columns that fit in the panel. */
const maxColumns = 5;

export function prioritiesOf(run: RunIndex, rows: readonly DraftRow[]): Map<DraftRow, number> {
  const cited = new Set(
    rows.filter(({ kind, events }) => kind === 'missing' || events.some((index) => run.cited.has(index))),
  );
  const troubled = rows.filter(({ kind, status }) => kind === 'fault' || status !== 'ok');
  const affected = new Set((cited.size > 0 ? [...cited] : troubled).map(({ requestId }) => requestId).filter(Boolean));
  const firstFault = rows.find(({ kind }) => kind === 'fault')?.time ?? 0;
  const priorities = new Map<DraftRow, number>();
  const priorityOf = (row: DraftRow): number => priorities.get(row) ?? 0;
  const occurrences = new Set([...cited].map(({ from, to, label }) => `${from} ${to} ${label.en}`));
  for (const row of rows) {
    const { requestId, weight, from, to, label, changes, time, kind } = row;
    const isUnrelated = requestId !== '' && affected.size > 0 && !affected.has(requestId);
    const isSetup = requestId === '' && time < firstFault;
    const content = `${from} ${to} ${label.en}`;
    const isRepeat = occurrences.has(content) && changes.length === 0 && kind !== 'recovery';
    occurrences.add(content);
    priorities.set(
      row,
      cited.has(row) ? essential : Math.round(weight * (isUnrelated ? 0.4 : isRepeat || isSetup ? 0.7 : 1)),
    );
  }

  const columns = new Set<string>();
  for (const row of rows.toSorted((a, b) => priorityOf(b) - priorityOf(a))) {
    const added = new Set(
      [row.from, ...row.to].map((name) => run.columns.of(name, row.from)).filter((id) => !columns.has(id)),
    );
    if (cited.has(row) || added.size === 0 || columns.size + added.size <= maxColumns)
      for (const id of added) columns.add(id);
    else priorities.set(row, Math.round(priorityOf(row) / 10));
  }

  const raise = (row: DraftRow, priority: number): void => {
    priorities.set(row, Math.max(priorityOf(row), Math.min(priority, essential - 10)));
  };
  for (const row of rows.toReversed()) {
    const origin = row.origin && rowFor(row.origin);
    if (!origin) continue;
    // A response or a late commit makes no sense without its request, and a killed process must be seen to restart.
    if (origin.kind !== 'note' || origin.origin) raise(origin, priorityOf(row));
    if (row.kind === 'recovery' && row.weight > weights.recovery) raise(row, priorityOf(origin));
    if (row.adds && cited.has(origin)) raise(row, weights.vote);
  }
  return priorities;
}
