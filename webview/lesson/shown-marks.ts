/** Decides when the editor highlights the lines that a lesson's point is about. */
import { languageOfRun } from '../../src/common/course/client-choices.ts';
import { marksAt } from '../../src/common/course/lesson-code.ts';
import { answerOf } from '../../src/common/course/lesson-steps.ts';
import { fixClient } from '../../src/common/protocol/client-ids.ts';
import type { Marks } from '../../src/common/protocol/lab-lesson.ts';
import type { Frame } from '../state/frame.ts';

type State = Pick<Frame, 'view' | 'model' | 'lesson' | 'practice'>;

/** Marks would answer a question or solve a challenge, so they appear only once a run has made the point. */
export function shownMarks(state: State): Marks | undefined {
  const { view, lesson, practice } = state;
  if (practice) return practice.marks;
  if (!view.lab || !lesson || !(view.client === fixClient(view.scene) || madePoint(state))) return undefined;
  // The run may be older than the learner's choice of language.
  const run = madePoint(state) && state.model;
  return marksAt(view.lab, view, run ? languageOfRun(view.lab, run) : lesson.language);
}

function madePoint({ view, model }: State): boolean {
  if (view.page === 'question') return false;
  if (model?.position) return view.step?.end?.reached === true;
  const lesson = view.lab?.scenes.find(({ id }) => id === view.scene)?.lesson;
  if (!lesson || !model?.verdict?.expected || model.header.lab !== view.lab?.id) return false;
  const { scene, client } = model.header;
  return scene === view.scene && client === view.client && answerOf(lesson, model.verdict) !== undefined;
}
