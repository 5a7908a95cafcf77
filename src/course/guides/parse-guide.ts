import { join } from 'node:path';
import { readUserFile } from '../../common/platform/files/size-limits.ts';
import { decodeText } from '../../common/platform/files/text-encoding.ts';
import { HumanError } from '../../common/text/errors.ts';
import { type Language, text } from '../../common/text/text.ts';

export interface Guide {
  readonly title: string;
  /** The first paragraph under the title. */
  readonly summary: string;
  /** The block quote before the first scene, which explains why the reference implementation passes. */
  readonly why?: string;
  /** Scenes by ID, from headings such as `## Lock holder crash {#crash look=A,redis}`. */
  readonly scenes: ReadonlyMap<string, GuideScene>;
  /** The `{#exercise}` section. Its first paragraph is the task, and each `###` subsection is a hint. */
  readonly exercise: { readonly text: string; readonly hints: readonly string[] };
  /** The `{#interview}` section, if the guide has one. */
  readonly card?: Card;
  /** The sections with headings such as `{#interview card=kafka-loss}`, by card ID. */
  readonly moreCards: ReadonlyMap<string, Card>;
  readonly words: number;
}

interface GuideScene {
  readonly title: string;
  readonly text: string;
  readonly look?: string[];
}

/**
 * An interview card: a question in a block quote, the answer below it, and a follow-up question in each `###`
 * subsection.
 */
export interface Card {
  readonly question: string;
  readonly answer: string;
  /** The second block quote, which says how the linked scenes differ from the system in the question. */
  readonly sceneNote?: string;
  readonly next: readonly FollowUp[];
}

/**
 * A follow-up question. Its heading ends with the scene that demonstrates the answer, such as `{scene=crash}` or
 * `{lab=redis-lock scene=crash client=naive}`.
 */
export interface FollowUp {
  readonly question: string;
  readonly answer: string;
  /** The lab that contains the scene. Defaults to the lab that this guide describes. */
  readonly lab?: string;
  readonly scene: string;
  /** The client to run. Defaults to the lab's first client. If the scene is in another lab, defaults to 'naive'. */
  readonly client?: string;
}

const files: Readonly<Record<Language, string>> = { en: 'guide.md', 'zh-cn': 'guide.zh-cn.md' };

/** Returns the file name of the guide in a language, relative to the lab's folder. */
export function guideFile(language: Language): string {
  return files[language];
}

/**
 * Parses a guide. The first paragraph under each scene heading becomes the scene's description in the panel.
 * @throws HumanError 'bad-guide' if the title is missing or a scene has no description.
 */
export function parseGuide(markdown: string, name: string): Guide {
  const title = /^# +(.+?) *$/m.exec(markdown)?.[1];
  if (!title) throw badGuide(`${name}: the title is missing`, `${name}：没有标题`);
  const [head = '', ...sections] = markdown.split(/^## /m);
  const scenes = new Map<string, GuideScene>();
  let exercise = { text: '', hints: [] as string[] };
  let card: Card | undefined;
  const moreCards = new Map<string, Card>();
  for (const section of sections) {
    const id = /^.*\{#interview +card=([^}\n]*)\}/.exec(section)?.[1];
    if (id !== undefined) {
      if (!/^[\w-]+$/.test(id) || moreCards.has(id)) {
        throw badGuide(
          `${name}: the card ID '${id}' must be unique and contain only letters, digits, '-' and '_'`,
          `${name}：卡片 ID '${id}' 必须唯一，且只能包含字母、数字、'-' 和 '_'`,
        );
      }
      moreCards.set(id, parseCard(section, `${name}#interview card=${id}`));
      continue;
    }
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
  if (!card && moreCards.size > 0) {
    throw badGuide(
      `${name}: one {#interview} section must have no card ID`,
      `${name}：必须有一节不带卡片 ID 的 {#interview}`,
    );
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
    moreCards,
    words,
  };
}

function parseCard(section: string, name: string): Card {
  const [main = '', ...parts] = section.split(/^### /m);
  const question = /^> *(.+)$/m.exec(main)?.[1];
  if (!question) throw badGuide(`${name}: the question is missing`, `${name}：缺少面试题`);
  const next = parts.map((part): FollowUp => {
    const [, words, attributes = ''] = /^(.+?) *\{([^}]*)\} *$/.exec(part.split('\n', 1)[0] ?? '') ?? [];
    const { lab, scene, client } = Object.fromEntries(attributes.split(/ +/).map((pair) => pair.split('=', 2)));
    if (!words || !scene) {
      throw badGuide(`${name}: a follow-up question has no {scene=…} attribute`, `${name}：有个追问没有写 {scene=…}`);
    }
    const answer = firstParagraph(part, `${name}: ${words}`);
    return { question: words, answer, ...(lab ? { lab } : {}), scene, ...(client ? { client } : {}) };
  });
  const body = main.slice(main.indexOf(question));
  const sceneNote = /\n\r?\n> *(.+)/.exec(body)?.[1];
  return { question, answer: firstParagraph(body, name), ...(sceneNote && { sceneNote }), next };
}

/**
 * @throws HumanError 'bad-guide' if the guide is missing or invalid.
 * @throws HumanError 'not-unicode' or 'file-too-large' if the file is rejected.
 */
export async function readGuide(folder: string, language: Language): Promise<Guide> {
  const file = join(folder, guideFile(language));
  const markdown = await readUserFile(file).catch((error: NodeJS.ErrnoException) => {
    if (error instanceof HumanError) throw error;
    throw badGuide(`${file} cannot be read (${error.code})`, `无法读取 ${file}（${error.code}）`);
  });
  // Option+Space on a Mac types a non-breaking space, which is not valid after the '#' of a heading.
  return parseGuide(decodeText(markdown, file).replaceAll('\u00a0', ' '), file);
}

/** Returns the error for an invalid guide. Pass both messages without a final period. */
export function badGuide(en: string, zhCn: string): HumanError {
  const next = text(
    'Both guides need a title, a description for each scene, and an exercise with the same number of hints.',
    '两份指南都要有标题、每个场景的说明，以及提示数目相同的练习。',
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
  if (!paragraph) throw badGuide(`${name}: the heading has no text below it`, `${name}：标题下没有正文`);
  // A line break between Chinese characters must not become a space.
  return paragraph.replace(/([\u2e80-\uffef])\n(?=[\u2e80-\uffef])/g, '$1').replace(/\n/g, ' ');
}
