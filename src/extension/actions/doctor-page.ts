import type { DoctorFinding } from '../../common/protocol/lab-process-messages.ts';
import { type Language, type Text, text } from '../../common/text/text.ts';

const title = text('Distributed Lab: environment check', 'Distributed Lab：环境诊断');
const fixesHeading = text('How to fix', '修复命令');
const optionalHeading = text('Optional setup', '可选配置');
const noFixesNeeded = text('No fixes are needed.', '无需修复。');
// Use widely supported characters, because emoji render as boxes on many Linux machines.
const marks: Readonly<Record<DoctorFinding['status'], string>> = { ok: '✓', missing: '–', broken: '✗', info: '·' };

/**
 * Formats the Doctor report as Markdown: whether labs can run, the findings, and commands to fix any problems. If labs
 * can already run, the commands are listed as optional.
 */
export function doctorPage(findings: readonly DoctorFinding[], language: Language): string {
  const escaped = (content: Text): string => content[language].replace(/[*<\\]/g, '\\$&');
  const start = findings.find(({ id }) => id === 'chosen');
  const canStart = start !== undefined && start.status !== 'broken';
  const others = findings.filter((finding) => finding !== start);
  const rows = others.map((finding) => `| ${marks[finding.status]} | ${cell(escaped(finding.text))} |`);
  const commands = (include: (finding: DoctorFinding) => boolean): string[] =>
    others.flatMap((finding) =>
      finding.fix && include(finding) ? [`${escaped(finding.text)}\n\n\`\`\`sh\n${finding.fix}\n\`\`\``] : [],
    );
  const section = (heading: Text, parts: string[]): string[] =>
    parts.length > 0 ? [`## ${escaped(heading)}`, ...parts] : [];
  const isBlocking = ({ status }: DoctorFinding): boolean => !canStart && (status === 'missing' || status === 'broken');
  const advice = section(fixesHeading, commands(isBlocking));
  return [
    `# ${escaped(title)}`,
    ...(start ? [`**${escaped(start.text)}**`] : []),
    ['| | |', '|---|---|', ...rows].join('\n'),
    ...(advice.length > 0 || start ? advice : [escaped(noFixesNeeded)]),
    ...section(
      optionalHeading,
      commands((finding) => !isBlocking(finding)),
    ),
  ].join('\n\n');
}

function cell(content: string): string {
  return content.replace(/\|/g, '\\|').replace(/\n/g, ' ');
}
