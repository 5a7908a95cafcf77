/**
 * Generates the commands, settings, titles and documentation tables that list labs and servers. Every build updates
 * them, because VS Code reads commands and settings from package.json before the extension runs.
 */

import { byTrack, trackTitles } from '../../src/common/course/tracks.ts';
import type { LabInfo } from '../../src/common/protocol/catalogue.ts';
import { allKinds, type ServerKind, serverKindInfo } from '../../src/common/servers/server-kinds.ts';
import { type Language, type Text, text } from '../../src/common/text/text.ts';
import { section, settingKeys, startPrefix } from '../../src/extension/manifest-ids.ts';
import { replaceSection } from './generated-sections.ts';

/** Returns a file's content, updated to list exactly the given labs. */
type Listing = (content: string, catalogue: readonly LabInfo[]) => string;

export const listings: Readonly<Record<string, Listing>> = {
  'package.json': manifest,
  'package.nls.json': (content, labs) => titles(content, labs, 'en'),
  'package.nls.zh-cn.json': (content, labs) => titles(content, labs, 'zh-cn'),
  'README.md': (page, labs) => replaceSection(page, 'labs', short(labs, 'en')),
  'README.zh-cn.md': (page, labs) => replaceSection(page, 'labs', short(labs, 'zh-cn')),
  'docs/reference/labs.md': (page, labs) => replaceSection(page, 'labs', long(labs, 'en')),
  'docs/reference/labs.zh-cn.md': (page, labs) => replaceSection(page, 'labs', long(labs, 'zh-cn')),
};

const titlePrefix = 'command.start.';
const imagePrefix = 'setting.images.';
const json = (value: unknown): string => `${JSON.stringify(value, null, 2)}\n`;

interface Manifest {
  displayName: string;
  capabilities: { untrustedWorkspaces: { restrictedConfigurations: string[] } };
  contributes: { commands: { command: string }[]; configuration: { properties: Record<string, object> } };
}

function manifest(content: string, labs: readonly LabInfo[]): string {
  const whole: Manifest = JSON.parse(content);
  const { contributes, capabilities, displayName: category } = whole;
  contributes.commands = [
    ...contributes.commands.filter(({ command }) => !command.startsWith(startPrefix)),
    ...labs.map(({ id }) => ({ command: startPrefix + id, title: `%${titlePrefix}${id}%`, category })),
  ];
  const { properties } = contributes.configuration;
  for (const kind of allKinds) {
    const markdownDescription = `%${imagePrefix}${kind}%`;
    properties[`${section}.images.${kind}`] = {
      type: 'string',
      default: serverKindInfo[kind].image,
      markdownDescription,
      scope: 'window',
    };
  }
  const keys = settingKeys.map((key) => `${section}.${key}`);
  contributes.configuration.properties = Object.fromEntries(
    keys.map((key, order) => [key, { ...properties[key], order }]),
  );
  capabilities.untrustedWorkspaces.restrictedConfigurations = keys;
  return json(whole);
}

function titles(content: string, labs: readonly LabInfo[], language: Language): string {
  const isWritten = ([name]: [string, unknown]): boolean =>
    !name.startsWith(titlePrefix) && !name.startsWith(imagePrefix);
  const images = allKinds.map((kind) => [imagePrefix + kind, imageDescription(kind)[language]]);
  const starts = labs.map(({ id, title }) => [
    titlePrefix + id,
    text(`Start ${titleCase(title.en)}`, `开始实验：${title['zh-cn']}`)[language],
  ]);
  return json(Object.fromEntries([...Object.entries(JSON.parse(content)).filter(isWritten), ...images, ...starts]));
}

function imageDescription(kind: ServerKind): Text {
  const { name, image } = serverKindInfo[kind];
  if (!image.startsWith('eclipse-temurin:')) return text(`Container image for ${name}.`, `${name} 的容器镜像。`);
  return text(
    `JDK container image in which ${name} runs. Distributed Lab downloads the ${name} JAR files separately.`,
    `用于运行 ${name} 的 JDK 容器镜像。${name} 的 JAR 文件由 Distributed Lab 另行下载。`,
  );
}

/** Converts to title case, the convention for VS Code commands. */
function titleCase(title: string): string {
  return title.replace(/(?<=[ (-])(?!(?:an?|the|and|or|in|on|of|to|vs|with)\b)[a-z]/g, (letter) =>
    letter.toUpperCase(),
  );
}

export const guideOf = ({ id }: LabInfo, language: Language): string =>
  `src/labs/${id}/${language === 'en' ? 'guide' : 'guide.zh-cn'}.md`;

/** Formats a compact list of labs, with one line for each course track. */
function short(catalogue: readonly LabInfo[], language: Language): string {
  const [colon, comma] = language === 'en' ? [': ', ' · '] : ['：', ' · '];
  return byTrack(catalogue)
    .map(({ track, labs: own }) => {
      const links = own.map((lab) => `[${lab.title[language]}](${guideOf(lab, language)})`);
      return `- **${trackTitles[track][language]}**${colon}${links.join(comma)}\n`;
    })
    .join('');
}

/** Lists the labs in one table per track, with each lab's interview question. */
function long(catalogue: readonly LabInfo[], language: Language): string {
  const head = language === 'en' ? '| Lab | Interview question |' : '| 实验 | 面试题 |';
  return byTrack(catalogue)
    .map(({ track, labs: own }) => {
      const rows = own.map((lab) => {
        const question = lab.card?.question[language] ?? '';
        return `| [${lab.title[language]}](../../${guideOf(lab, language)}) | ${question} |`;
      });
      return `\n## ${trackTitles[track][language]}\n\n${[head, '| --- | --- |', ...rows].join('\n')}\n`;
    })
    .join('');
}
