/** Formats the table with which a search of a service ends. */
import { widthOf, wrap } from '../../common/platform/wrap-text.ts';
import { describeTotals, failuresFirst, resultLabels } from '../../common/verdicts/three-results.ts';
import { language } from '../arguments/language-and-usage-error.ts';
import type { Result } from './collect-results.ts';
import { formatLine } from './output.ts';
import { resultSigns } from './verdict.ts';

const reasonWidth = 80;

type Row = Pick<Result, 'name' | 'status' | 'message' | 'reason'>;

export function resultsTable(rows: readonly Row[]): string[] {
  const aligned = (cellOf: (row: Row) => string, row: Row): string =>
    cellOf(row) + ' '.repeat(Math.max(...rows.map((one) => widthOf(cellOf(one)))) - widthOf(cellOf(row)));
  const lines = failuresFirst(rows, ({ status }) => status).map((row) => {
    // A secret must be masked before it is cut.
    const [reason, more] = row.status === 'passed' ? [''] : wrap(formatLine(row.reason ?? row.message), reasonWidth);
    const cells = [aligned(({ status }) => resultLabels[status][language], row), aligned(({ name }) => name, row)];
    return `  ${resultSigns[row.status]} ${cells.join('  ')}  ${reason?.trimEnd()}${more ? '…' : ''}`.trimEnd();
  });
  return ['', ...lines, describeTotals(rows.map(({ status }) => status))[language]];
}
