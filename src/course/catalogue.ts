import { readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { catalogueFile, labsFolder } from '../common/platform/package-paths.ts';
import type { InterviewCard, LabInfo, SceneInfo } from '../common/protocol/catalogue.ts';
import type { SceneLesson } from '../common/protocol/lab-lesson.ts';
import { type Language, text } from '../common/text/text.ts';
import { namesOf } from '../engine/processes/process-spec.ts';
import { oldestVersions } from '../servers/core/versions.ts';
import { describeChallenge } from './challenge.ts';
import { describeLanguages, portsOf } from './exercises/describe-languages.ts';
import { taskOf } from './exercises/task.ts';
import { badGuide, type Card, type Guide, guideFile, readGuide } from './guides/parse-guide.ts';
import type { Lab } from './lab.ts';
import { readLesson } from './lessons/read-lesson.ts';
import { readReviews } from './lessons/read-reviews.ts';

/**
 * Combines the lab definitions with the text of their guides.
 * @throws HumanError 'bad-guide' as described for {@link describeLab}.
 */
export function catalogueOf(labs: readonly Lab[]): Promise<LabInfo[]> {
  return Promise.all(labs.map(describeLab));
}

/** Returns the catalog of all built-in labs. A package reads the one from its build, which is much faster. */
export async function builtInCatalogue(labs: readonly Lab[]): Promise<LabInfo[]> {
  return catalogueFile ? JSON.parse(await readFile(catalogueFile, 'utf8')) : catalogueOf(labs);
}

/**
 * Combines a lab's definition with the text of its guides.
 * @throws HumanError 'bad-guide' if a guide has an unknown scene or is missing a scene, the exercise or a hint.
 */
export async function describeLab(lab: Lab): Promise<LabInfo> {
  const folder = lab.folder ?? join(labsFolder, lab.id);
  const [en, zh] = await Promise.all([readGuide(folder, 'en'), readGuide(folder, 'zh-cn')]);
  for (const [guide, language] of [
    [en, 'en'],
    [zh, 'zh-cn'],
  ] as const) {
    requireComplete(lab, guide, join(folder, guideFile(language)));
  }
  const [hints, other] = [en.exercise.hints.length, zh.exercise.hints.length];
  if (hints !== other) {
    throw badGuide(
      `${folder}: the guides have different numbers of hints (${hints} in guide.md, ${other} in guide.zh-cn.md)`,
      `${folder}：guide.md 有 ${hints} 条提示，guide.zh-cn.md 有 ${other} 条`,
    );
  }
  const guided = await readLesson(lab);
  const reviews = await readReviews(lab);
  const task = (language: Language): string => taskOf(join(labsFolder, lab.exercise.file), labsFolder, language);
  return {
    id: lab.id,
    ...(lab.folder === undefined ? {} : { folder: lab.folder }),
    track: lab.track,
    title: text(en.title, zh.title),
    summary: text(en.summary, zh.summary),
    ...(en.why && zh.why ? { why: text(en.why, zh.why) } : {}),
    minutes: Math.max(5, 5 * Math.round((guided ? lessonMinutes(guided, lab) : guideMinutes(en, lab)) / 5)),
    services: lab.services.map(({ id, kind, version = oldestVersions[kind] }) => ({
      id,
      kind,
      ...(version !== undefined && { version }),
    })),
    scenes: lab.scenes.map(({ id, processes, beyond, extra }): SceneInfo => {
      const [a, b] = [en.scenes.get(id), zh.scenes.get(id)];
      return {
        id,
        title: text(a?.title ?? '', b?.title ?? ''),
        text: text(a?.text ?? '', b?.text ?? ''),
        processes: namesOf(processes),
        ...(a?.look ? { look: a.look } : {}),
        ...(beyond ? { beyond } : {}),
        ...(extra ? { extra } : {}),
        ...(guided?.scenes.has(id) && { lesson: guided.scenes.get(id) }),
      };
    }),
    exercise: {
      ...lab.exercise,
      text: text(en.exercise.text, zh.exercise.text),
      ...(lab.folder === undefined && { task: text(task('en'), task('zh-cn')) }),
      hints: en.exercise.hints.map((hint, i) => text(hint, zh.exercise.hints[i] ?? '')),
      languages: await describeLanguages(lab.exercise, hints),
    },
    ...(guided && { lesson: guided.lesson }),
    ...(lab.challenges && { challenges: lab.challenges.map(describeChallenge) }),
    ...(reviews && { reviews }),
    ...describeCards(lab, en, zh, folder),
    ...(lab.meanings ? { meanings: lab.meanings } : {}),
    ...(lab.search ? { searched: true } : {}),
    clients: lab.clients.map(({ id, title, file, shown = file }) => ({
      id,
      title,
      file: shown,
      ports: portsOf(lab, id),
    })),
  };
}

/**
 * Allows three minutes for the idea and the recap, two to predict, run and understand each scene, one and a half to
 * read and run each fix, and three for each challenge.
 */
function lessonMinutes(
  { scenes }: { readonly scenes: ReadonlyMap<string, SceneLesson> },
  { challenges = [] }: Lab,
): number {
  return [...scenes.values()].reduce((sum, { fix }) => sum + 2 + (fix ? 1.5 : 0), 3) + 3 * challenges.length;
}

/** Without a lesson, the learner reads the guide at 200 words per minute, and spends two minutes on each scene. */
function guideMinutes({ words }: Guide, { scenes }: Lab): number {
  return words / 200 + 2 * scenes.length;
}

function describeCards(lab: Lab, en: Guide, zh: Guide, folder: string): Pick<LabInfo, 'card' | 'moreCards'> {
  const card = cardOf(lab, en.card, zh.card, folder);
  const ids = new Set([...en.moreCards.keys(), ...zh.moreCards.keys()]);
  const moreCards = [...ids].flatMap((id) => cardOf(lab, en.moreCards.get(id), zh.moreCards.get(id), folder, id) ?? []);
  return { ...(card && { card }), ...(moreCards.length > 0 && { moreCards }) };
}

/**
 * Combines the English and Chinese versions of an interview card. Returns undefined if neither guide has the card.
 * @throws HumanError 'bad-guide' if the two cards list different scenes or refer to an unknown scene or client.
 */
function cardOf(
  lab: Lab,
  en: Card | undefined,
  zh: Card | undefined,
  folder: string,
  cardId?: string,
): InterviewCard | undefined {
  const section = cardId ? `{#interview card=${cardId}}` : '{#interview}';
  const shown = (card: Guide['card']): string =>
    JSON.stringify(card?.next.map(({ lab: other, scene, client }) => [other, scene, client]));
  if (shown(en) !== shown(zh)) {
    throw badGuide(
      `${folder}: the two guides have different scenes in ${section}`,
      `${folder}：两份指南的 ${section} 所列场景不同`,
    );
  }
  if (!en || !zh) return undefined;
  const next = en.next.map(({ question, answer, lab: other = lab.id, scene, client }, i) => ({
    question: text(question, zh.next[i]?.question ?? ''),
    answer: text(answer, zh.next[i]?.answer ?? ''),
    lab: other,
    scene,
    client: client ?? (other === lab.id ? lab.clients[0]?.id : undefined) ?? 'naive',
  }));
  // References to other labs cannot be checked here.
  const dangling = next.find(({ lab: id, scene, client }) => id === lab.id && !has(lab, scene, client));
  if (dangling) {
    const named = `${dangling.scene}/${dangling.client}`;
    throw badGuide(
      `${folder}: ${section} refers to '${named}', which does not exist in this lab`,
      `${folder}：${section} 引用了实验中不存在的 '${named}'`,
    );
  }
  return {
    ...(cardId && { id: cardId }),
    question: text(en.question, zh.question),
    answer: text(en.answer, zh.answer),
    ...(en.sceneNote && zh.sceneNote && { sceneNote: text(en.sceneNote, zh.sceneNote) }),
    next,
  };
}

function has({ scenes, clients }: Lab, scene: string, client: string): boolean {
  return scenes.some(({ id }) => id === scene) && clients.some(({ id }) => id === client);
}

/** @throws HumanError 'bad-guide' if the guide's scenes differ from the lab's or the exercise is missing. */
function requireComplete(lab: Lab, { scenes, exercise }: Guide, file: string): void {
  const ids = lab.scenes.map(({ id }) => id);
  const missing = ids.find((id) => !scenes.has(id));
  if (missing !== undefined)
    throw badGuide(`${file}: the scene '${missing}' is missing`, `${file}：缺少场景 '${missing}'`);
  const extra = [...scenes.keys()].find((id) => !ids.includes(id));
  if (extra !== undefined)
    throw badGuide(`${file}: the lab has no scene '${extra}'`, `${file}：实验里没有场景 '${extra}'`);
  if (!exercise.text) throw badGuide(`${file}: the section {#exercise} is missing`, `${file}：缺少 {#exercise} 一节`);
}
