/** The code that a lesson shows at a selection: its language, its marked lines and its fix. */
import type { LabInfo } from '../protocol/catalogue.ts';
import { solutionClient } from '../protocol/client-ids.ts';
import type { ExerciseLanguage } from '../protocol/exercise-languages.ts';
import type { FixDiff, Marks, SceneLesson } from '../protocol/lab-lesson.ts';
import type { RunSelection } from '../protocol/panel-state.ts';
import { portOf } from './client-choices.ts';
import { reviewIn } from './code-reviews.ts';

export type LessonPlace = Pick<RunSelection, 'scene' | 'client' | 'page' | 'challenge'>;

/** Returns the part of the lesson that belongs to the selected scene or challenge. */
function partAt(lab: LabInfo, at: LessonPlace): Pick<SceneLesson, 'client' | 'marks' | 'fix'> | undefined {
  if (reviewIn(lab, at.client)) return undefined;
  if (at.page !== 'challenge') return lab.scenes.find(({ id }) => id === at.scene)?.lesson;
  const challenge = lab.challenges?.find(({ id }) => id === at.challenge);
  return challenge && { client: challenge.client, marks: lab.lesson?.challenges?.[challenge.id] };
}

/** A fix runs in the language of the code that failed, so both need a port in the wanted language. */
export function languageAt(lab: LabInfo, at: LessonPlace, wanted: ExerciseLanguage): ExerciseLanguage {
  const clients = [at.client, partAt(lab, at)?.client ?? at.client];
  return clients.every((client) => portOf(lab, client, wanted)) ? wanted : 'typescript';
}

/** Returns the marked lines if the lesson's own client is selected, or its fix is being read. */
export function marksAt(lab: LabInfo, at: LessonPlace, wanted: ExerciseLanguage): Marks | undefined {
  const part = partAt(lab, at);
  const language = languageAt(lab, at, wanted);
  const applies = part?.client === at.client || at.page === 'fix';
  return applies ? part?.marks?.find((marks) => marks.language === language) : undefined;
}

/** Returns the scene's change if the client that has the fix is selected. A scene about the solution reuses the last one. */
export function fixAt(lab: LabInfo, at: LessonPlace, wanted: ExerciseLanguage): FixDiff | undefined {
  const part = partAt(lab, at);
  const earlier = lab.scenes.slice(
    0,
    lab.scenes.findIndex(({ id }) => id === at.scene),
  );
  const fix = part?.client === solutionClient ? earlier.findLast(({ lesson }) => lesson?.fix)?.lesson?.fix : part?.fix;
  const language = languageAt(lab, at, wanted);
  const applies = at.client === (fix?.client ?? solutionClient) || at.page === 'fix';
  return applies ? fix?.diffs.find((diff) => diff.language === language) : undefined;
}

/** Returns whether a built-in file is an exercise's complete solution, in any language. */
export function isSolutionFile(file: string): boolean {
  return /\/solution\.\w+$/.test(file);
}
