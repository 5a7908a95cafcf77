/** Formats the results of one schedule on several servers as a table. */
import { tableLines } from '../../common/platform/text-table.ts';
import { wrap } from '../../common/platform/wrap-text.ts';
import type { Verdict } from '../../common/protocol/history.ts';
import type { Text } from '../../common/text/text.ts';
import { language } from '../arguments/language-and-usage-error.ts';
import { formatLine } from './output.ts';

const maxWidths = { statement: 54, result: 26 };

const cellOf = (content: Text, width: number): string =>
  wrap(formatLine(content[language]), width)
    .map((line) => line.trim())
    .join('\n');

export function sideBySideLines({ summary }: Pick<Verdict, 'summary'>): string[] {
  if (!summary?.sideBySide) return [];
  const { servers, rows } = summary.sideBySide;
  const body = rows.map(({ process, statement, results }) => [
    formatLine(process),
    cellOf(statement, maxWidths.statement),
    ...results.map(({ text }) => cellOf(text, maxWidths.result)),
  ]);
  return tableLines([['', '', ...servers.map(formatLine)], ...body]);
}
