/** The interview cards and predictions that come back in practice. */
import type { LabInfo } from './catalogue.ts';
import type { Learning } from './lesson-progress.ts';
import { isWrong } from './lesson-steps.ts';

/** A lab's interview card or, if `scene` is set, that scene's prediction. */
export interface PracticeItem {
  readonly lab: LabInfo;
  readonly scene?: LabInfo['scenes'][number];
}

/** Returns the cards that are marked for review and the wrong predictions, in course order. */
export function reviewList(labs: readonly LabInfo[], learning: Learning): PracticeItem[] {
  return labs.flatMap((lab) => {
    const { card, predictions } = learning.labs[lab.id] ?? {};
    const missed = lab.scenes.filter(({ id, lesson }) => lesson && isWrong(predictions?.[id] ?? {}));
    return [...(lab.card && card === 'review' ? [{ lab }] : []), ...missed.map((scene) => ({ lab, scene }))];
  });
}
