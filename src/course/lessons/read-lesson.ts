/** Combines a built-in lab's `lesson.json` with the code that it quotes. */
import { existsSync } from 'node:fs';
import { readFile } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { labsFolder } from '../../common/platform/package-paths.ts';
import {
  type ExerciseLanguage,
  exerciseLanguageIds,
  exerciseLanguages,
} from '../../common/protocol/exercise-languages.ts';
import type { FixDiff, Hunk, LabLesson, SceneLesson } from '../../common/protocol/lab-lesson.ts';
import type { Language } from '../../common/text/text.ts';
import { documentPath, readDocument } from '../documents/read-document.ts';
import type { Lab } from '../lab.ts';
import { findById } from '../lookup.ts';
import { excerptOf, hunkOf } from './fix-diff.ts';
import { type Change, parseLesson } from './lesson-file.ts';

/**
 * Returns undefined if the lab has no lesson.
 * @throws HumanError if the lesson is invalid, or refers to a scene, client or line that does not exist.
 */
export async function readLesson(
  lab: Lab,
): Promise<{ lesson: LabLesson; scenes: Map<string, SceneLesson> } | undefined> {
  const file = join(labsFolder, lab.id, 'lesson.json');
  if (lab.folder !== undefined || !existsSync(file)) return undefined;
  const { scenes: written, ...lesson } = parseLesson(await readFile(file, 'utf8'), file);
  const scenes = new Map<string, SceneLesson>();
  for (const [id, { fix, ...scene }] of Object.entries(written)) {
    findById('scene', lab.scenes, id);
    const client = findById('client', lab.clients, scene.client);
    const diffs = exerciseLanguageIds.flatMap((language) => {
      const changes = fix?.changes[language];
      return changes ? diffOf(lab, client.file, language, changes) : [];
    });
    scenes.set(id, { ...scene, ...(fix && { fix: { text: fix.text, diffs: await Promise.all(diffs) } }) });
  }
  return { lesson, scenes };
}

/** The failing clients are in TypeScript, so other languages compare the solution with the starter code. */
async function diffOf(
  { exercise }: Lab,
  client: string,
  language: ExerciseLanguage,
  changes: readonly Change[],
): Promise<FixDiff> {
  const inLanguage = (file: string): string => file.replace(/\.ts$/, exerciseLanguages[language].extension);
  const before = language === 'typescript' ? client : inLanguage(exercise.file);
  const after = inLanguage(exercise.solution);
  const hunksIn = async (comments: Language): Promise<Hunk[]> => {
    const read = (file: string): Promise<string> => readDocument(dirname(labsFolder), documentPath(file), comments);
    const [failing, fixed] = await Promise.all([read(before), read(after)]);
    return changes.map((change) =>
      hunkOf(change.before && excerptOf(failing, change.before, before), excerptOf(fixed, change.after, after)),
    );
  };
  return { language, before, after, hunks: { en: await hunksIn('en'), 'zh-cn': await hunksIn('zh-cn') } };
}
