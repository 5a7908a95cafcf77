/** Combines several checks of one run into a single result. */

import type { CheckResult, LockChecker } from './check-result.ts';
import { joinSentences } from './message-formatting.ts';

/**
 * One judgement of several on one run: the first violation, else the first that is unknown; where all hold, what each of
 * them says, under the name of the first: put that first which the scene is about.
 */
export function allOf(...judgements: readonly [CheckResult, ...CheckResult[]]): CheckResult {
  const [first] = judgements;
  const decisive =
    judgements.find(({ outcome }) => outcome === 'violated') ?? judgements.find(({ outcome }) => outcome === 'unknown');
  if (decisive) return decisive;
  const figures = Object.assign({}, ...judgements.map((judgement) => judgement.figures));
  return {
    ...first,
    sentence: joinSentences(judgements.map(({ sentence }) => sentence)),
    operations: [...new Set(judgements.flatMap(({ operations }) => operations))],
    ...(Object.keys(figures).length > 0 ? { figures } : {}),
  };
}

/** Several judges one after the other: the first violation counts, else the last one's word. */
export function inSequence(...judges: readonly [LockChecker, ...LockChecker[]]): LockChecker {
  return (events, key) => {
    let judgement = judges[0](events, key);
    for (const judge of judges.slice(1)) {
      if (judgement.outcome === 'violated') return judgement;
      judgement = judge(events, key);
    }
    return judgement;
  };
}
