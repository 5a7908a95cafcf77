/** The interview cards and predictions that come back in practice. */
import type { InterviewCard, LabInfo } from '../protocol/catalogue.ts';
import type { Learning } from '../protocol/lesson-progress.ts';
import { cardKey, cardsOf } from './lab-cards.ts';
import { isWrong } from './lesson-steps.ts';

/** Either an interview card or a scene's prediction. */
export interface PracticeItem {
  readonly lab: LabInfo;
  readonly card?: InterviewCard;
  readonly scene?: LabInfo['scenes'][number];
}

/** Returns the cards that are marked for review and the wrong predictions, in course order. */
export function reviewList(labs: readonly LabInfo[], learning: Learning): PracticeItem[] {
  return labs.flatMap((lab) => {
    const { predictions } = learning.labs[lab.id] ?? {};
    const missed = lab.scenes.filter(({ id, lesson }) => lesson && isWrong(predictions?.[id] ?? {}));
    const marked = cardsOf(lab).filter((card) => learning.labs[cardKey(lab.id, card)]?.card === 'review');
    return [...marked.map((card) => ({ lab, card })), ...missed.map((scene) => ({ lab, scene }))];
  });
}
