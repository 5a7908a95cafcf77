/** The parts of a verdict that `run`, `break` and `check` print. */
import type { Judgement } from '../checkers/judgement.ts';
import type { Verdict } from '../protocol/history.ts';
import type { TestCase } from './junit-xml.ts';
import { language } from './usage.ts';

export const verdictSigns = { holds: '✓', violated: '✗', unknown: '?', aborted: '!' } as const;

export function verdictJson(verdict: Verdict | Judgement): object {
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
