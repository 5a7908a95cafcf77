import { join } from 'node:path';
import { readUserFile } from '../../platform/files/size-limits.ts';
import { decodeText } from '../../platform/files/text-encoding.ts';
import { HumanError } from '../../protocol/errors.ts';
import type { Language } from '../../protocol/text.ts';
import { text } from '../../protocol/text.ts';

export interface Guide {
  readonly title: string;
  /** The first paragraph under the title. */
  readonly summary: string;
  /** Why the reference holds: the line that is quoted, with `>`, before the first scene. */
  readonly why?: string;
  /** By the scene's id, from headings such as `## The wrong release {#wrong-release look=A,redis}`. */
  readonly scenes: ReadonlyMap<string, GuideScene>;
  /** The section `{#exercise}`: its first paragraph, and each of its `###` parts as a hint. */
  readonly exercise: { readonly text: string; readonly hints: readonly string[] };
  /** The section `{#interview}`; absent: this guide has none. */
  readonly card?: Card;
  readonly words: number;
}

interface GuideScene {
  readonly title: string;
  readonly text: string;
  readonly look?: string[];
}

/** What is asked in an interview: the question (quoted, with `>`), the answer below it, and each `###` part as a question that follows. */
export interface Card {
  readonly question: string;
  readonly answer: string;
  readonly next: readonly FollowUp[];
}

/** Its heading ends with the scene that shows the answer: `{scene=crash}`, `{lab=redis-lock scene=crash client=naive}`. */
export interface FollowUp {
  readonly question: string;
  readonly answer: string;
  /** Absent: the guide's own. */
  readonly lab?: string;
  readonly scene: string;
  /** Absent: the lab's first. */
  readonly client?: string;
}

const files: Readonly<Record<Language, string>> = { en: 'guide.md', 'zh-cn': 'guide.zh-cn.md' };

/** Name of a lab's guide in a language, relative to the lab's folder. */
export function guideFile(language: Language): string {
  return files[language];
}

/**
 * Takes a guide apart. A scene's text for the panel is the first paragraph below its heading.
 * @throws HumanError 'bad-guide' when there is no title or a scene has no text
 */
export function parseGuide(markdown: string, name: string): Guide {
  const title = /^# +(.+?) *$/m.exec(markdown)?.[1];
  if (!title) throw badGuide(`${name}: no title`, `${name}：没有标题`);
  const [head = '', ...sections] = markdown.split(/^## /m);
  const scenes = new Map<string, GuideScene>();
  let exercise = { text: '', hints: [] as string[] };
  let card: Card | undefined;
  for (const section of sections) {
    const heading = /^(.+?) *\{#([\w-]+)(?: +look=(\S+))?\} *$/m.exec(section.split('\n', 1)[0] ?? '');
    if (!heading?.[1] || !heading[2]) continue;
    if (heading[2] === 'exercise') {
      const [task = '', ...hints] = section.split(/^### .*$/m);
      exercise = { text: firstParagraph(task, `${name}#exercise`), hints: hints.map((hint) => hint.trim()) };
      continue;
    }
    if (heading[2] === 'interview') {
      card = parseCard(section, `${name}#interview`);
      continue;
    }
    const look = heading[3] ? { look: heading[3].split(',') } : {};
    scenes.set(heading[2], { ...look, title: heading[1], text: firstParagraph(section, `${name}#${heading[2]}`) });
  }
  const words = markdown.split(/\s+/).length;
  const why = /^> *(.+)$/m.exec(head)?.[1];
  return {
    title,
    summary: firstParagraph(head, name),
    ...(why ? { why } : {}),
    scenes,
    exercise,
    ...(card ? { card } : {}),
    words,
  };
}

function parseCard(section: string, name: string): Card {
  const [asked = '', ...parts] = section.split(/^### /m);
  const question = /^> *(.+)$/m.exec(asked)?.[1];
  if (!question) throw badGuide(`${name}: no question`, `${name}：没有问题`);
  const next = parts.map((part): FollowUp => {
    const [, words, given = ''] = /^(.+?) *\{([^}]*)\} *$/.exec(part.split('\n', 1)[0] ?? '') ?? [];
    const { lab, scene, client } = Object.fromEntries(given.split(/ +/).map((pair) => pair.split('=', 2)));
    if (!words || !scene) {
      throw badGuide(`${name}: a question without a {scene=…}`, `${name}：有个追问没有写 {scene=…}`);
    }
    const answer = firstParagraph(part, `${name}: ${words}`);
    return { question: words, answer, ...(lab ? { lab } : {}), scene, ...(client ? { client } : {}) };
  });
  return { question, answer: firstParagraph(asked.slice(asked.indexOf(question)), name), next };
}

/** @throws HumanError 'bad-guide', also when there is none; 'not-unicode', 'file-too-large' */
export async function readGuide(folder: string, language: Language): Promise<Guide> {
  const file = join(folder, guideFile(language));
  const markdown = await readUserFile(file).catch((error: NodeJS.ErrnoException) => {
    if (error instanceof HumanError) throw error;
    throw badGuide(`${file} cannot be read (${error.code})`, `无法读取 ${file}（${error.code}）`);
  });
  // A Mac's Option and space give one that does not break, and behind '#' it makes no heading.
  return parseGuide(decodeText(markdown, file).replaceAll('\u00a0', ' '), file);
}

/** What is wrong with a guide; neither text ends with a full stop. */
export function badGuide(en: string, zhCn: string): HumanError {
  const next = text(
    'Both guides need a title, each scene with a text, and an exercise with the same hints.',
    '两份指南都要有标题、每个场景的文字，以及提示数目相同的练习。',
  );
  return new HumanError('bad-guide', text(`${en}.`, `${zhCn}。`), next);
}

function firstParagraph(section: string, name: string): string {
  const paragraph = section
    .split('\n')
    .slice(1)
    .join('\n')
    .trim()
    .split(/\n\s*\n/, 1)[0];
  if (!paragraph) throw badGuide(`${name}: no text`, `${name}：没有文字`);
  // A line break inside a Chinese paragraph is no space.
  return paragraph.replace(/([\u2e80-\uffef])\n(?=[\u2e80-\uffef])/g, '$1').replace(/\n/g, ' ');
}
