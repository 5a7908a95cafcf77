/** Formats the code coverage of a fault search. */
import { type CoverageReport, coverageGaps, describeCoverage, gapLabels } from '../../common/protocol/code-coverage.ts';
import { text } from '../../common/text/text.ts';
import { language } from '../arguments/language-and-usage-error.ts';
import { indented, type Line, verbatim } from './output.ts';

export function coverageLines(report: CoverageReport | undefined, complete: boolean): Line[] {
  if (!report) return [];
  const colon = text(': ', '：')[language];
  const gaps = coverageGaps(report).map(({ kind, file, ranges }) =>
    verbatim(`${gapLabels[kind][language]}${colon}${file}:${ranges.map(({ label }) => label).join(', ')}`),
  );
  return [`  ${describeCoverage(report, complete)[language]}`, ...indented(...gaps)];
}
