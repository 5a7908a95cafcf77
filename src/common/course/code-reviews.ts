/** Chooses the code reviews of a round, and judges an answer. */
import type { LabInfo } from '../protocol/catalogue.ts';
import type { Marks } from '../protocol/lab-lesson.ts';
import type { Learning } from '../protocol/lesson-progress.ts';
import type { ReviewInfo } from '../protocol/practice.ts';

export interface ReviewItem {
  readonly lab: LabInfo;
  readonly review: ReviewInfo;
}

const roundLength = 5;

export function reviewIn(lab: Pick<LabInfo, 'reviews'> | null, client: string | undefined): ReviewInfo | undefined {
  return lab?.reviews?.find(({ id }) => id === client);
}

export function reviewsOf(labs: readonly LabInfo[]): ReviewItem[] {
  return labs.flatMap((lab) => (lab.reviews ?? []).map((review) => ({ lab, review })));
}

export function resultOf({ lab, review }: ReviewItem, learning: Learning): 'right' | 'missed' | undefined {
  return learning.labs[lab.id]?.reviews?.[review.id];
}

/** Returns the labs with reviews in which the learner has run a scene, or else those of the core path. */
export function studiedLabs(labs: readonly LabInfo[], hasRun: (lab: LabInfo) => boolean): LabInfo[] {
  const studied = labs.filter((lab) => lab.reviews && hasRun(lab));
  return studied.length > 0 ? studied : labs.filter(({ lesson }) => lesson?.core);
}

/** Takes missed reviews first, then new ones, then the others. Within each group, the labs take turns. */
export function roundOf(labs: readonly LabInfo[], learning: Learning, random = Math.random): ReviewItem[] {
  const shuffled = reviewsOf(labs)
    .map((item) => ({ item, key: random() }))
    .sort((a, b) => a.key - b.key)
    .map(({ item }) => item);
  const groups = (['missed', undefined, 'right'] as const).map((result) => {
    const group = shuffled.filter((item) => resultOf(item, learning) === result);
    const turnOf = (item: ReviewItem): number => group.filter(({ lab }) => lab === item.lab).indexOf(item);
    return group.toSorted((a, b) => turnOf(a) - turnOf(b));
  });
  return groups.flat().slice(0, roundLength);
}

/** @param line the line that the learner marked, or undefined if they approved the code */
export function isRightAnswer({ safe }: ReviewInfo, { ranges }: Marks, line: number | undefined): boolean {
  return line === undefined ? safe : !safe && ranges.some(([first, last]) => line >= first && line <= last);
}
