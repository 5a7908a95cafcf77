/** Formats the report with which a search of recorded scenarios ends. */
import { tableLines } from '../../common/platform/text-table.ts';
import { wrap } from '../../common/platform/wrap-text.ts';
import type { ServiceReport } from '../../common/protocol/app/service-report.ts';
import { text } from '../../common/text/text.ts';
import { endpointLabels, findingLabel, reportTotals } from '../../common/verdicts/service-report.ts';
import { language } from '../arguments/language-and-usage-error.ts';
import { formatLine, indented, type Line } from './output.ts';
import { resultSigns } from './verdict.ts';

const reasonWidth = 70;
const signs = { ...resultSigns, untested: resultSigns.undecided };

/** The evidence of each finding was printed when it was found. */
export function reportLines(report: ServiceReport): Line[] {
  const findings = report.findings.flatMap((finding, i) => {
    const { scenarios, headline, source } = finding;
    const where = text(`Scenarios: ${scenarios.join('; ')}`, `场景：${scenarios.join('；')}`);
    return [
      `${i + 1}. ${findingLabel(finding)[language]}${source ? ` · ${source}` : ''}`,
      ...indented(where[language], headline[language]),
    ];
  });
  const endpoints = report.endpoints.map(({ name, result, reason }) => [
    `  ${signs[result]} ${endpointLabels[result][language]}`,
    formatLine(name),
    wrap(formatLine(reason[language]), reasonWidth).join('\n'),
  ]);
  const sections = [
    [text('Findings', '问题'), findings],
    [text('Endpoints', '接口'), tableLines(endpoints)],
    [text('Notes', '说明'), report.notes.map((note) => `  - ${note[language]}`)],
  ] as const;
  return [
    ...sections.flatMap(([title, lines]) => (lines.length > 0 ? ['', title[language], ...lines] : [])),
    '',
    reportTotals(report)[language],
  ];
}

export function reportJson({ findings, endpoints, notes }: ServiceReport): object {
  return {
    type: 'report',
    findings: findings.map(({ damage, scenarios, proposed, isKnown, headline, source }) => ({
      damage,
      scenarios,
      proposed,
      known: isKnown,
      message: headline[language],
      source,
    })),
    endpoints: endpoints.map((endpoint) => ({ ...endpoint, reason: endpoint.reason[language] })),
    notes: notes.map((note) => note[language]),
  };
}
