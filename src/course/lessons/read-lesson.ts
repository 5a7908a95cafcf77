/** Combines a built-in lab's `lesson.json` with the code that it quotes. */
import { existsSync } from 'node:fs';
import { readFile } from 'node:fs/promises';
import { dirname, join, posix } from 'node:path';
import { labsFolder } from '../../common/platform/package-paths.ts';
import { languageOfFile } from '../../common/protocol/exercise-languages.ts';
import type { LabLesson, Marks, SceneLesson } from '../../common/protocol/lab-lesson.ts';
import { readLabFile } from '../documents/read-document.ts';
import type { Lab } from '../lab.ts';
import { findClient, findScene, fixedScene } from '../lookup.ts';
import { applyFix } from './apply-fix.ts';
import { parseLesson, type WrittenMarks } from './lesson-file.ts';
import { rangeOf } from './line-range.ts';

/**
 * Generates the results of the lesson's patches if they are out of date. Returns undefined if the lab has no lesson.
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
    findScene(lab, id);
    const marks = await marksOf(dirname(findClient(lab, scene.client).file), scene.marks);
    scenes.set(id, {
      ...scene,
      marks,
      fix: fix && fixedScene(lab, `fix-${id}`) ? { ...fix, ...(await applyFix(lab, id, scene.client)) } : undefined,
    });
  }
  const challenges: Record<string, Marks[]> = {};
  for (const { id, client, follows = '' } of lab.challenges ?? []) {
    const scene = scenes.get(follows);
    const inherited = scene?.client === client ? scene.marks : undefined;
    challenges[id] = own?.[id] ? await marksOf(lab.id, own[id]) : (inherited ?? []);
  }
  return { lesson: { ...lesson, challenges }, scenes };
}

export function marksOf(folder: string, written: WrittenMarks): Promise<Marks[]> {
  return Promise.all(
    Object.entries(written).map(async ([name, excerpts]) => {
      const file = posix.join(folder, name);
      const source = await readLabFile(file);
      const ranges = excerpts.map((parts) => rangeOf(source, parts, file));
      return { language: languageOfFile(file) ?? 'typescript', file, ranges };
    }),
  );
}
