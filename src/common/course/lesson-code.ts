/** The code that a lesson shows at a selection: its language, its marked lines and its fix. */
import type { LabInfo } from '../protocol/catalogue.ts';
import { fixClient } from '../protocol/client-ids.ts';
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

/** All code at one step has one language, so the lesson's own client needs a port too. */
export function languageAt(lab: LabInfo, at: LessonPlace, wanted: ExerciseLanguage): ExerciseLanguage {
  const clients = [at.client, partAt(lab, at)?.client ?? at.client];
  return clients.every((client) => portOf(lab, client, wanted)) ? wanted : 'typescript';
}

/** Returns the lines that the scene is about in the lesson's own client, or the lines that its patch added. */
export function marksAt(lab: LabInfo, at: LessonPlace, wanted: ExerciseLanguage): Marks | undefined {
  const part = partAt(lab, at);
  const language = languageAt(lab, at, wanted);
  if (part?.client === at.client || at.page === 'fix') return part?.marks?.find((marks) => marks.language === language);
  const [diff] = at.client === fixClient(at.scene) ? diffsAt(lab, at, wanted) : [];
  return diff && { language, file: diff.after, ranges: diff.added, areAdded: true };
}

/** Returns the scene's patch, with a diff for each file that it changes. */
export function diffsAt(lab: LabInfo, at: LessonPlace, wanted: ExerciseLanguage): FixDiff[] {
  const language = languageAt(lab, at, wanted);
  return partAt(lab, at)?.fix?.diffs.filter((diff) => diff.language === language) ?? [];
}
