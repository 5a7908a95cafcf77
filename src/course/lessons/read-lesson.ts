/** Combines a built-in lab's `lesson.json` with the code that it quotes. */
import { existsSync } from 'node:fs';
import { readFile } from 'node:fs/promises';
import { dirname, join, posix } from 'node:path';
import { labsFolder } from '../../common/platform/package-paths.ts';
import { solutionClient } from '../../common/protocol/client-ids.ts';
import {
  type ExerciseLanguage,
  exerciseLanguageIds,
  languageOfFile,
} from '../../common/protocol/exercise-languages.ts';
import type { FixDiff, Hunk, LabLesson, Marks, SceneLesson } from '../../common/protocol/lab-lesson.ts';
import type { Language } from '../../common/text/text.ts';
import { documentPath, readDocument } from '../documents/read-document.ts';
import { findPort } from '../exercises/describe-languages.ts';
import type { Lab } from '../lab.ts';
import { findById } from '../lookup.ts';
import { excerptOf, hunkOf, rangeOf } from './fix-diff.ts';
import { parseLesson, type WrittenFix, type WrittenMarks } from './lesson-file.ts';

/**
 * Returns undefined if the lab has no lesson.
 * @throws HumanError if the lesson is invalid, or refers to a scene, client or line that does not exist.
 */
export async function readLesson(
  lab: Lab,
): Promise<{ lesson: LabLesson; scenes: Map<string, SceneLesson> } | undefined> {
  const file = join(labsFolder, lab.id, 'lesson.json');
  if (lab.folder !== undefined || !existsSync(file)) return undefined;
  const { scenes: written, challenges: own, ...lesson } = parseLesson(await readFile(file, 'utf8'), file);
  const scenes = new Map<string, SceneLesson>();
  for (const [id, { fix, ...scene }] of Object.entries(written)) {
    findById('scene', lab.scenes, id);
    const client = findById('client', lab.clients, scene.client);
    const marks = await marksOf(lab, scene.marks);
    scenes.set(id, { ...scene, marks, fix: fix && (await fixOf(lab, client, marks, fix)) });
  }
  const challenges: Record<string, Marks[]> = {};
  for (const { id, client, follows = '' } of lab.challenges ?? []) {
    const scene = scenes.get(follows);
    const inherited = scene?.client === client ? scene.marks : undefined;
    challenges[id] = own?.[id] ? await marksOf(lab, own[id]) : (inherited ?? []);
  }
  return { lesson: { ...lesson, challenges }, scenes };
}

const read = (file: string, comments?: Language): Promise<string> =>
  readDocument(dirname(labsFolder), documentPath(file), comments);

export function marksOf(lab: Lab, written: WrittenMarks): Promise<Marks[]> {
  return Promise.all(
    Object.entries(written).map(async ([name, excerpts]) => {
      const file = posix.join(lab.id, name);
      const source = await read(file);
      const ranges = excerpts.map((parts) => rangeOf(source, parts, file));
      return { language: languageOfFile(file) ?? 'typescript', file, ranges };
    }),
  );
}

/** A diff starts from the marked file, which is the code that has just failed. */
async function fixOf(
  lab: Lab,
  failing: Lab['clients'][number],
  marks: readonly Marks[],
  { changes, ...fix }: WrittenFix,
): Promise<SceneLesson['fix']> {
  const fixed = findById('client', lab.clients, fix.client ?? solutionClient);
  const fileOf = (client: typeof fixed, language: ExerciseLanguage): string | undefined =>
    language === 'typescript' ? client.file : findPort(lab, client, language);
  const diffs: FixDiff[] = [];
  for (const language of exerciseLanguageIds) {
    const before = marks.find((one) => one.language === language)?.file ?? fileOf(failing, language);
    const after = fileOf(fixed, language);
    const list = changes[language];
    if (!list || !before || !after) continue;
    const hunksIn = async (comments: Language): Promise<Hunk[]> => {
      const [from, to] = await Promise.all([read(before, comments), read(after, comments)]);
      return list.map((change) =>
        hunkOf(change.before && excerptOf(from, change.before, before), excerptOf(to, change.after, after)),
      );
    };
    diffs.push({ language, before, after, hunks: { en: await hunksIn('en'), 'zh-cn': await hunksIn('zh-cn') } });
  }
  return { ...fix, diffs };
}
