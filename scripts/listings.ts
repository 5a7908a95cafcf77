/** What lists the labs outside their folders: the commands of the manifest, their titles, the tables of the docs. Each build brings them up to date. */
import { startPrefix } from '../src/host/ids.ts';
import { byTrack, type LabInfo, trackTitles } from '../src/protocol/catalogue.ts';
import type { Language } from '../src/protocol/text.ts';
import { withPart } from './generated.ts';

/** A file's text with these labs listed, and no others. */
type Listing = (content: string, catalogue: readonly LabInfo[]) => string;

export const listings: Readonly<Record<string, Listing>> = {
  'package.json': commands,
  'package.nls.json': (content, labs) => titles(content, labs, ({ title }) => `Start ${titleCase(title.en)}`),
  'package.nls.zh-cn.json': (content, labs) => titles(content, labs, ({ title }) => `开始实验：${title['zh-cn']}`),
  'README.md': (page, labs) => withPart(page, 'labs', short(labs, 'en')),
  'README.zh-cn.md': (page, labs) => withPart(page, 'labs', short(labs, 'zh-cn')),
  'docs/labs.md': (page, labs) => withPart(page, 'labs', long(labs, 'en')),
  'docs/labs.zh-cn.md': (page, labs) => withPart(page, 'labs', long(labs, 'zh-cn')),
};

const titlePrefix = 'command.start.';
const json = (value: unknown): string => `${JSON.stringify(value, null, 2)}\n`;

function commands(content: string, labs: readonly LabInfo[]): string {
  const manifest: { displayName: string; contributes: { commands: { command: string }[] } } = JSON.parse(content);
  const { contributes, displayName: category } = manifest;
  contributes.commands = [
    ...contributes.commands.filter(({ command }) => !command.startsWith(startPrefix)),
    ...labs.map(({ id }) => ({ command: startPrefix + id, title: `%${titlePrefix}${id}%`, category })),
  ];
  return json(manifest);
}

function titles(content: string, labs: readonly LabInfo[], titleOf: (lab: LabInfo) => string): string {
  const others = Object.entries(JSON.parse(content)).filter(([name]) => !name.startsWith(titlePrefix));
  return json(Object.fromEntries([...others, ...labs.map((lab) => [titlePrefix + lab.id, titleOf(lab)])]));
}

/** As VS Code writes its commands. */
function titleCase(title: string): string {
  return title.replace(/(?<=[ -])(?!(?:an?|the|and|or|in|on|of|to)\b)[a-z]/g, (letter) => letter.toUpperCase());
}

export const guideOf = ({ id }: LabInfo, language: Language): string =>
  `src/labs/${id}/${language === 'en' ? 'guide' : 'guide.zh-cn'}.md`;

/** A line for each track. */
function short(catalogue: readonly LabInfo[], language: Language): string {
  const [colon, comma] = language === 'en' ? [': ', ' · '] : ['：', ' · '];
  return byTrack(catalogue)
    .map(({ track, labs: own }) => {
      const links = own.map((lab) => `[${lab.title[language]}](${guideOf(lab, language)})`);
      return `- **${trackTitles[track][language]}**${colon}${links.join(comma)}\n`;
    })
    .join('');
}

/** A table for each track: what the lab answers, and its scenes. */
function long(catalogue: readonly LabInfo[], language: Language): string {
  const head = language === 'en' ? '| lab | the question | scenes |' : '| 实验 | 回答什么问题 | 场景 |';
  return byTrack(catalogue)
    .map(({ track, labs: own }) => {
      const rows = own.map((lab) => {
        const scenes = lab.scenes.map(({ title }) => title[language]).join(' · ');
        const question = lab.card?.question[language] ?? '';
        return `| [${lab.title[language]}](../${guideOf(lab, language)}) | ${question} | ${scenes} |`;
      });
      return `\n## ${trackTitles[track][language]}\n\n${[head, '| --- | --- | --- |', ...rows].join('\n')}\n`;
    })
    .join('');
}
