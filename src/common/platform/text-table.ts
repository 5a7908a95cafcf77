/** Aligns plain text in columns, by display width. */
import Table from 'cli-table3';
import type { OffendingRows } from '../protocol/app/evidence.ts';

const borders = ['top', 'bottom'].flatMap((side) => [side, `${side}-left`, `${side}-mid`, `${side}-right`]);
const noBorders = Object.fromEntries([...borders, 'left', 'right'].map((name) => [name, '']));

/** A cell can have several lines. Escape and redact the cells first, because both change their width. */
export function tableLines(rows: readonly string[][], separator = '  '): string[] {
  const table = new Table({
    chars: { ...noBorders, middle: separator },
    style: { compact: true, border: [], 'padding-left': 0, 'padding-right': 0 },
  });
  table.push(...rows);
  return rows.length === 0 ? [] : table.toString().replace(/ +$/gm, '').split('\n');
}

/** Formats the rows of a finding, with the column names first. */
export function rowLines(rows: OffendingRows | undefined, format = (cell: string): string => cell): string[] {
  if (!rows) return [];
  const { columns, values, total } = rows;
  const cells = [columns, ...values].map((row) => row.map((value) => format(value ?? 'NULL')));
  return [...tableLines(cells, ' | '), ...(total > values.length ? [`… (+${total - values.length})`] : [])];
}
