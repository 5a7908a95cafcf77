/** The interview cards, predictions and code reviews that come back in practice. */
import type { InterviewCard, LabInfo } from '../protocol/catalogue.ts';
import type { Learning } from '../protocol/lesson-progress.ts';
import type { ReviewInfo } from '../protocol/practice.ts';
import { resultOf, reviewsOf } from './code-reviews.ts';
import { cardKey, cardsOf } from './lab-cards.ts';
import { isWrong } from './lesson-steps.ts';

/** An interview card, a scene's prediction or a code review. */
export interface PracticeItem {
  readonly lab: LabInfo;
  readonly card?: InterviewCard;
  readonly scene?: LabInfo['scenes'][number];
  readonly review?: ReviewInfo;
}

/** Returns the cards that are marked for review, the wrong predictions and the missed code reviews, in course order. */
export function reviewList(labs: readonly LabInfo[], learning: Learning): PracticeItem[] {
  return labs.flatMap((lab) => {
    const { predictions } = learning.labs[lab.id] ?? {};
    const missed = lab.scenes.filter(({ id, lesson }) => lesson && isWrong(predictions?.[id] ?? {}));
    const marked = cardsOf(lab).filter((card) => learning.labs[cardKey(lab.id, card)]?.card === 'review');
    const reviews = reviewsOf([lab]).filter((item) => resultOf(item, learning) === 'missed');
    return [...marked.map((card) => ({ lab, card })), ...missed.map((scene) => ({ lab, scene })), ...reviews];
  });
}
