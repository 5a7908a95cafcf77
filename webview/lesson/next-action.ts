/** Decides the one action that the panel offers. Taking it every time leads from a lab's idea to the next lab. */

import { builtInClient } from '../../src/common/course/client-choices.ts';
import { isChecking, isSolved } from '../../src/common/course/exercise-results.ts';
import { stepAfter } from '../../src/common/course/lesson-steps.ts';
import type { LabInfo, SceneInfo } from '../../src/common/protocol/catalogue.ts';
import { mine } from '../../src/common/protocol/client-ids.ts';
import type { Verdict } from '../../src/common/protocol/history.ts';
import type { FromPanel, StepRequest } from '../../src/common/protocol/panel-messages.ts';
import { isSearchScene } from '../../src/common/protocol/search-scenes.ts';
import type { Frame } from '../state/frame.ts';
import { endingOf, isFound, positionIn, suggestedMove } from '../step/position.ts';

export interface NextAction {
  readonly label: string;
  readonly message: FromPanel;
  /** Whether the action passes over the page's task, and therefore must not stand out. */
  readonly skips?: boolean;
}
type State = Pick<Frame, 't' | 'language' | 'view' | 'exercise' | 'lesson'>;

export function isBusy({ view, exercise }: State): boolean {
  return view.phase === 'running' || view.phase === 'stopping' || isChecking(exercise);
}

/** @param verdict the verdict of the displayed run */
export function nextAction(state: State, lab: LabInfo, scene: SceneInfo, verdict: Verdict | undefined): NextAction {
  const { t, view, exercise, lesson, language } = state;
  const toStep = (label: string, step: string): NextAction => ({ label, message: { type: 'step', lab: lab.id, step } });
  const run = (label: string): NextAction => ({ label, message: { type: 'run' } });
  const anotherLab = (label: string): NextAction => ({ label, message: { type: 'exercise', action: 'next' } });
  if (isBusy(state)) return { label: view.phase === 'stopping' ? t.stopping : t.stop, message: { type: 'abort' } };
  switch (view.page) {
    case 'idea':
      return toStep(t.lesson.begin, `scene:${lab.scenes[0]?.id}`);
    case 'question':
      return { ...run(t.lesson.skip), skips: true };
    case 'fix':
      return run(t.lesson.runFix);
    case 'recap':
      if (lesson?.endsPath) return { label: t.lesson.incident, message: { type: 'incident' } };
      if (!lesson?.next) return anotherLab(t.lesson.anotherLab);
      return { label: t.lesson.nextLab(lesson.next.title[language]), message: { type: 'step', lab: lesson.next.id } };
  }
  if (view.client === mine) {
    if (!isSolved(lab, exercise)) return { label: t.lesson.check, message: { type: 'exercise', action: 'check' } };
    return lab.lesson ? toStep(t.lesson.recap, 'recap') : anotherLab(t.nextLab);
  }
  // A built-in client with an unexpected result has not shown the scene's point.
  const isBuiltIn = builtInClient(lab, view.client);
  if (!verdict || verdict.outcome === 'aborted' || (isBuiltIn && !verdict.expected)) return run(t.run);
  if (verdict.outcome === 'violated' && scene.lesson?.fix) return toStep(t.lesson.showFix, `fix:${scene.id}`);
  const following = stepAfter(lab, { scene: scene.id });
  if (following?.kind === 'challenge') return toStep(t.stepMode.challenge, following.id);
  const next = lab.scenes[lab.scenes.indexOf(scene) + 1];
  if (next && !isSearchScene(next.id)) return { label: t.nextScene, message: { type: 'choose', scene: next.id } };
  if (lab.lesson) return toStep(t.lesson.yourTurn, 'exercise');
  return { label: t.lesson.yourTurn, message: { type: 'choose', client: mine } };
}

/** Decides the next action in step mode. */
export function challengeAction(frame: Frame, lab: LabInfo, verdict: Verdict | undefined): NextAction {
  const { stepMode: t } = frame.t;
  const ask = (label: string, request: StepRequest): NextAction => ({ label, message: { type: 'step-mode', request } });
  const step = positionIn(frame.view);
  if (!step)
    return frame.stepStatus.busy
      ? { label: frame.t.stop, message: { type: 'abort' } }
      : { label: t.start, message: { type: 'run' } };
  const { id, fixed } = step.challenge;
  const ending = endingOf(step, verdict);
  const move = suggestedMove(step);
  if (move) return ask(t.nextMove, { action: 'move', move });
  if (frame.practice) return { ...ask(t.backToReview, { action: 'leave' }), skips: !ending };
  if (ending === 'reached' && isFound(step)) return ask(t.walkThrough, { action: 'restart' });
  if (ending === 'reached' && step.client !== fixed) return ask(t.tryFixed, { action: 'try', client: fixed });
  if (ending && ending !== 'reached' && ending !== 'protected') return ask(t.tryAgain, { action: 'restart' });
  const following = stepAfter(lab, { challenge: id });
  if (!following) return { ...ask(t.leave, { action: 'leave' }), skips: !ending };
  const isDone = ending || step.client === fixed || frame.lesson?.progress.challenges?.[id]?.best !== undefined;
  return {
    label: isDone ? t.continue : t.skip,
    message: { type: 'step', lab: lab.id, step: following.id },
    skips: !ending,
  };
}
