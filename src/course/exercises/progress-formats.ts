/** The two files that hold a learner's progress, and how the versions of each are merged. */
import * as v from 'valibot';
import { maxBytes } from '../../common/platform/files/size-limits.ts';
import { type Learning, learning, lessonProgress, notArray } from '../../common/protocol/lesson-progress.ts';
import { type LabProgress, type Progress, progressSchema, untouched } from './progress.ts';
import type { ProgressFormat } from './progress-recovery.ts';
import { mergeResults } from './revision-results.ts';

/** A workspace's `progress.json`. */
export const exerciseFormat: ProgressFormat<Progress> = {
  schema: progressSchema,
  sections: ['labs'],
  firstFields: ['scenes'],
  // A real file is far shorter, even with every lab completed.
  maxRepairLength: 100_000,
  merge(earlier, later) {
    const labs = { ...earlier.labs };
    for (const [id, lab] of Object.entries(later.labs)) labs[id] = mergeLab(lab, { ...untouched, ...labs[id] });
    return { ...earlier, ...later, labs };
  },
};

function mergeLab(ours: LabProgress, theirs: LabProgress): LabProgress {
  const passed = Object.entries(theirs.scenes).filter(([, value]) => /^\d/.test(value));
  return {
    ...theirs,
    ...ours,
    ...mergeResults(ours, theirs),
    scenes: { ...theirs.scenes, ...ours.scenes, ...Object.fromEntries(passed) },
    hints: Math.max(ours.hints, theirs.hints),
    solutionSeen: ours.solutionSeen || theirs.solutionSeen,
  };
}

/** The user's `learning.json`. */
export const learningFormat: ProgressFormat<Learning> = {
  schema: v.pipe(notArray, learning),
  sections: ['labs', 'incidents'],
  firstFields: [...Object.keys(lessonProgress.entries), 'solved', 'hints', 'failure'],
  // Written answers can be long.
  maxRepairLength: maxBytes.text,
  merge: (earlier, later) => mergeLearning(earlier, later, '') as Learning,
};

/** Keeps every achievement of both versions. For any other value, the later version takes precedence. */
function mergeLearning(earlier: unknown, later: unknown, key: string): unknown {
  if (key === 'solved') return earlier || later;
  if (key === 'best' && typeof earlier === 'number') return Math.min(earlier, Number(later));
  if (Array.isArray(later)) return Array.isArray(earlier) ? [...new Set([...earlier, ...later])] : later;
  if (!(earlier instanceof Object && later instanceof Object)) return later;
  const merged = Object.entries(later).map(([name, one]) => [
    name,
    mergeLearning(Reflect.get(earlier, name), one, name),
  ]);
  return { ...earlier, ...Object.fromEntries(merged) };
}
