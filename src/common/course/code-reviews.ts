/** Chooses the code reviews of a round, and judges an answer. */
import type { LabInfo } from '../protocol/catalogue.ts';
import type { Marks } from '../protocol/lab-lesson.ts';
import type { Learning } from '../protocol/lesson-progress.ts';
import type { ReviewInfo } from '../protocol/practice.ts';
import { type CallSite, framesOf } from '../verdicts/call-stack.ts';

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

/** Takes any lab's missed reviews, then the studied labs' new ones, then their others. In each group, the labs take turns. */
export function roundOf(labs: readonly LabInfo[], learning: Learning, studied = labs): ReviewItem[] {
  const shuffled = reviewsOf(labs)
    .filter((item) => studied.includes(item.lab) || resultOf(item, learning) === 'missed')
    .map((item) => ({ item, key: Math.random() }))
    .sort((a, b) => a.key - b.key)
    .map(({ item }) => item);
  const groups = (['missed', undefined, 'right'] as const).map((result) => {
    const group = shuffled.filter((item) => resultOf(item, learning) === result);
    const turnOf = (item: ReviewItem): number => group.filter(({ lab }) => lab === item.lab).indexOf(item);
    return group.toSorted((a, b) => turnOf(a) - turnOf(b));
  });
  return groups.flat().slice(0, roundLength);
}

export function isMarked({ ranges }: Marks, line: number): boolean {
  return ranges.some(([first, last]) => line >= first && line <= last);
}

/**
 * Accepts a faulty line, and any line that the verdict links to.
 * @param line the line that the learner marked, or undefined if they approved the code
 */
export function isRightAnswer(
  { safe }: ReviewInfo,
  marks: Marks,
  line: number | undefined,
  verdict?: CallSite,
): boolean {
  const isLinked = framesOf(verdict).some((frame) => frame.file === marks.file && frame.line === line);
  return line === undefined ? safe : !safe && (isLinked || isMarked(marks, line));
}
