/** Formats the table with which a search of a service ends. */
import { tableLines } from '../../common/platform/text-table.ts';
import { wrap } from '../../common/platform/wrap-text.ts';
import { knownLabel } from '../../common/verdicts/finding-text.ts';
import { describeTotals, failuresFirst, resultLabels } from '../../common/verdicts/three-results.ts';
import { language } from '../arguments/language-and-usage-error.ts';
import type { Result } from './collect-results.ts';
import { formatLine } from './output.ts';
import { resultSigns } from './verdict.ts';

const reasonWidth = 80;

type Row = Pick<Result, 'name' | 'status' | 'message' | 'reason' | 'isKnown'>;

export function resultsTable(rows: readonly Row[]): string[] {
  const cells = failuresFirst(rows, ({ status }) => status).map((row) => {
    // A secret must be masked before it is cut.
    const [reason, more] = row.status === 'passed' ? [''] : wrap(formatLine(row.reason ?? row.message), reasonWidth);
    const result = `  ${resultSigns[row.status]} ${(row.isKnown ? knownLabel : resultLabels[row.status])[language]}`;
    return [result, formatLine(row.name), `${reason?.trimEnd()}${more ? '…' : ''}`];
  });
  return ['', ...tableLines(cells), describeTotals(rows.map(({ status }) => status))[language]];
}
