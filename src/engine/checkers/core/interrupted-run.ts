import { text } from '../../../common/text/text.ts';
import { kindOf } from '../../../common/verdicts/failure-kinds.ts';
import { type CheckResult, inconclusive } from './check-result.ts';

/** Returns whether a violation is proven only if the workload ran to its end. */
export function needsFinishedRun(result: CheckResult): boolean {
  return kindOf(result) === 'final-state';
}

/**
 * Returns the result for a run that was killed. The result is inconclusive unless the partial history already shows an
 * irreversible violation, because other problems might have been resolved if the run had continued.
 */
export function checkInterruptedRun(soFar: CheckResult): CheckResult {
  const kind = kindOf(soFar);
  if (soFar.outcome === 'violated' && (kind === 'safety' || kind === 'exclusion')) return soFar;
  const sentence = text(
    'This run was killed before it finished, so the result is inconclusive.',
    '这次运行中途被终止，无法得出结论。',
  );
  const cause = text('Run the scene again to get a verdict.', '要得到结论，请重新运行场景。');
  return { ...inconclusive('broken-off', sentence), cause };
}
