import type { DoctorFinding } from '../../protocol/lab-process-messages.ts';
import type { Language, Text } from '../../protocol/text.ts';
import { text } from '../../protocol/text.ts';

const title = text('Distributed Lab: what this machine has', 'Distributed Lab：环境诊断');
const mends = text('What mends it', '修复命令');
const adds = text('What would add to it', '还可以补上');
const fine = text('Nothing needs mending.', '无需修复。');
// Characters that every font has: emoji are boxes on many Linux machines.
const marks: Readonly<Record<DoctorFinding['status'], string>> = { ok: '✓', missing: '–', broken: '✗', info: '·' };

/**
 * The doctor's report as Markdown: whether one can start, what was found, then the commands that mend what is missing. Where one
 * can start, nothing has to be mended.
 */
export function doctorPage(findings: readonly DoctorFinding[], language: Language): string {
  const say = (words: Text): string => words[language].replace(/[*<\\]/g, '\\$&');
  const start = findings.find(({ id }) => id === 'chosen');
  const canStart = start !== undefined && start.status !== 'broken';
  const others = findings.filter((finding) => finding !== start);
  const rows = others.map((finding) => `| ${marks[finding.status]} | ${cell(say(finding.text))} |`);
  const commands = (isMeant: (finding: DoctorFinding) => boolean): string[] =>
    others.flatMap((finding) =>
      finding.mend && isMeant(finding) ? [`${say(finding.text)}\n\n\`\`\`sh\n${finding.mend}\n\`\`\``] : [],
    );
  const section = (heading: Text, parts: string[]): string[] =>
    parts.length > 0 ? [`## ${say(heading)}`, ...parts] : [];
  const isInTheWay = ({ status }: DoctorFinding): boolean => !canStart && (status === 'missing' || status === 'broken');
  const advice = section(mends, commands(isInTheWay));
  return [
    `# ${say(title)}`,
    ...(start ? [`**${say(start.text)}**`] : []),
    ['| | |', '|---|---|', ...rows].join('\n'),
    ...(advice.length > 0 || start ? advice : [say(fine)]),
    ...section(
      adds,
      commands((finding) => !isInTheWay(finding)),
    ),
  ].join('\n\n');
}

function cell(words: string): string {
  return words.replace(/\|/g, '\\|').replace(/\n/g, ' ');
}
