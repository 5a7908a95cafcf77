/** Combines several checks of one run into a single result. */

import { joinSentences } from '../../../common/text/text.ts';
import type { CheckResult, LockChecker } from './check-result.ts';

/**
 * Returns the first violation. If there is no violation, returns the first inconclusive result. If every check passed,
 * returns one result that contains all of their sentences. The combined result takes its name from the first argument,
 * so pass the scene's main check first.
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

/**
 * Returns a checker that runs the given checkers in order and stops at the first violation. If there is no violation,
 * the last checker's result is returned.
 */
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
