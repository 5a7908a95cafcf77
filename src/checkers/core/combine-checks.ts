/** Combines several checks of one run into a single result. */

import type { CheckResult, LockChecker } from './check-result.ts';
import { joinSentences } from './message-formatting.ts';

/**
 * One judgement of several on one run: the first violation, else the first that is unknown; where all hold, what each of
 * them says, under the name of the first: put that first which the scene is about.
 */
export function allOf(...results: readonly [CheckResult, ...CheckResult[]]): CheckResult {
  const [first] = results;
  const decisive =
    results.find(({ outcome }) => outcome === 'violated') ?? results.find(({ outcome }) => outcome === 'unknown');
  if (decisive) return decisive;
  const figures = Object.assign({}, ...results.map((result) => result.figures));
  return {
    ...first,
    sentence: joinSentences(results.map(({ sentence }) => sentence)),
    operations: [...new Set(results.flatMap(({ operations }) => operations))],
    ...(Object.keys(figures).length > 0 ? { figures } : {}),
  };
}

/** Several judges one after the other: the first violation counts, else the last one's word. */
export function inSequence(...checks: readonly [LockChecker, ...LockChecker[]]): LockChecker {
  return (events, key) => {
    let result = checks[0](events, key);
    for (const check of checks.slice(1)) {
      if (result.outcome === 'violated') return result;
      result = check(events, key);
    }
    return result;
  };
}
