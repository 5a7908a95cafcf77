/** The parts of a verdict that `run`, `break` and `check` print. */
import type { CheckResult } from '../../checkers/core/check-result.ts';
import type { Verdict } from '../../protocol/history.ts';
import { language } from '../arguments/language-and-usage-error.ts';
import type { TestCase } from './junit-xml.ts';

export const verdictSigns = { holds: '✓', violated: '✗', unknown: '?', aborted: '!' } as const;

export function verdictJson(verdict: Verdict | CheckResult): object {
  return {
    verdict: verdict.outcome,
    name: verdict.name,
    sentence: verdict.sentence[language],
    cause: verdict.cause?.[language],
    reason: 'reason' in verdict ? verdict.reason : undefined,
    line: verdict.line,
    omittedEvents: 'omittedEvents' in verdict ? verdict.omittedEvents : undefined,
  };
}

export function verdictStatus(outcome: Verdict['outcome'], expected: boolean): TestCase['status'] {
  if (expected) return 'passed';
  return outcome === 'aborted' ? 'error' : 'failure';
}
