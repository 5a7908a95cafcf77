/** The parts of a verdict that `run`, `break` and `check` print. */

import type { Verdict } from '../../common/protocol/history.ts';
import { diagnosisLines } from '../../common/verdicts/diagnosis.ts';
import { detailLines, headlineOf, type VerdictText } from '../../common/verdicts/headline.ts';
import { isFailure } from '../../common/verdicts/scene-evidence.ts';
import type { ResultKind } from '../../common/verdicts/three-results.ts';
import type { CheckResult } from '../../engine/checkers/core/check-result.ts';
import { language } from '../arguments/language-and-usage-error.ts';
import { sideBySideLines } from './side-by-side.ts';

export const verdictSigns = { holds: '✓', violated: '✗', unknown: '?', aborted: '!' } as const;

export const resultSigns: Readonly<Record<ResultKind, string>> = { passed: '✓', failed: '✗', undecided: '?' };

export function verdictJson(verdict: Verdict | CheckResult): object {
  return {
    verdict: verdict.outcome,
    name: verdict.name,
    headline: headlineOf(verdict)[language],
    sentence: verdict.sentence[language],
    cause: verdict.cause?.[language],
    reason: 'reason' in verdict ? verdict.reason : undefined,
    line: verdict.line,
    diagnosis: 'diagnosis' in verdict ? diagnosisJson(verdict) : undefined,
    omittedEvents: 'omittedEvents' in verdict ? verdict.omittedEvents : undefined,
  };
}

function diagnosisJson({ diagnosis, sentence, line }: Verdict): object | undefined {
  if (!diagnosis) return undefined;
  const { fault, reaction, advice, replays } = diagnosis;
  return {
    fault: fault[language],
    reaction: reaction[language],
    damage: sentence[language],
    advice: advice?.[language],
    line,
    replays,
  };
}

/** Returns the lines that follow a verdict's headline: its details and its diagnosis. */
export function explanationLines(verdict: VerdictText & Pick<Verdict, 'diagnosis'>): string[] {
  return [...detailLines(verdict), ...diagnosisLines(verdict.diagnosis)]
    .map((line) => line[language])
    .concat(sideBySideLines(verdict));
}

export function verdictStatus(verdict: Pick<Verdict, 'outcome' | 'expected' | 'reason'>): ResultKind {
  if (verdict.expected) return 'passed';
  return verdict.outcome === 'holds' || isFailure(verdict) ? 'failed' : 'undecided';
}
