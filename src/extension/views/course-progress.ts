/** Describes a learner's progress in a lab, for the Home view and the lab picker. */

import { exerciseScenes } from '../../common/course/exercise-results.ts';
import { learnedScenes } from '../../common/course/lesson-steps.ts';
import type { LabInfo } from '../../common/protocol/catalogue.ts';
import { mine } from '../../common/protocol/client-ids.ts';
import type { LessonProgress } from '../../common/protocol/lesson-progress.ts';
import type { ChallengeInfo } from '../../common/protocol/step/step-state.ts';
import { joinTexts, type Text, text } from '../../common/text/text.ts';
import type { SceneResult } from '../labs/window-session.ts';
import { type Icon, outcomeIcon } from './labels-and-icons.ts';

export interface CourseLine {
  readonly complete: boolean;
  readonly icon: Icon;
  /** The progress and the duration, short enough for a row in the sidebar. */
  readonly description: Text;
  /** The same in full words. */
  readonly spoken: Text;
}

/** Joins the parts that are present. */
export const joined = (parts: readonly (Text | false | undefined)[], separator = ' · '): Text =>
  joinTexts(parts, separator);

export function challengeLine(
  { id, solution }: ChallengeInfo,
  progress?: LessonProgress,
): Pick<CourseLine, 'icon' | 'description'> {
  const best = progress?.challenges?.[id]?.best;
  if (best === undefined) return { icon: { id: 'debug-step-over' }, description: text('challenge', '挑战') };
  const shortest =
    best > solution.length && text(`shortest known: ${solution.length}`, `已知最短 ${solution.length} 步`);
  const solved = text(`solved in ${best} ${best === 1 ? 'move' : 'moves'}`, `已用 ${best} 步完成`);
  return { icon: outcomeIcon('holds'), description: joined([solved, shortest]) };
}

/** Without progress in a lesson, any run completes a scene. Workspace labs and earlier releases have only runs. */
export function courseLine(lab: LabInfo, results: readonly SceneResult[], progress: LessonProgress = {}): CourseLine {
  const { scenes, minutes } = lab;
  const learned = learnedScenes(lab, progress);
  const inLesson = (progress.step ?? progress.done) !== undefined;
  // A failure of the learner's own code is not progress.
  const shown = results.filter(({ client, outcome }) =>
    client === mine ? outcome === 'holds' : !inLesson && outcome !== 'aborted',
  );
  const seen = scenes.filter(({ id }) => learned.includes(id) || shown.some(({ scene }) => scene === id));
  const complete = seen.length > 0 && exerciseScenes(lab).every((scene) => seen.includes(scene));
  const count = `${seen.length}/${scenes.length}`;
  const done = complete && text('done', '已学完');
  const begun = seen.length > 0 || inLesson;
  return {
    complete,
    icon: complete ? outcomeIcon('holds') : begun ? { id: 'circle-filled' } : outcomeIcon(undefined),
    description: joined([
      done || (begun && text(count, count)),
      minutes !== undefined && text(`${minutes} min`, `${minutes} 分钟`),
    ]),
    spoken: joined([
      done || text(`${seen.length} of ${scenes.length} scenes completed`, `已完成 ${count} 个场景`),
      minutes !== undefined && text(`about ${minutes} minutes without the exercise`, `约 ${minutes} 分钟（不含练习）`),
    ]),
  };
}
