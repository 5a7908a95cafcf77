import { text } from '../../protocol/text.ts';
import type { CheckResult } from './check-result.ts';

/**
 * Violations that later events cannot undo. Only these violations are reported for an interrupted run, because other
 * problems might have been resolved if the run had continued.
 */
const irreversibleViolations: ReadonlySet<string> = new Set([
  'held-by-two',
  'stale-write',
  'stale-read',
  'dirty-read',
  'duplicate-effect',
  'reused-key-accepted',
  'overtaken',
  'reservation-overdrawn',
]);

/** Violations that are inferred from the final state, which retries or recovery could still have changed. */
const finalStateViolations: ReadonlySet<string> = new Set([
  'missing-effect',
  'left-open',
  'half-done',
  'false-success',
  'false-refusal',
  'never-succeeded',
  'order-forgotten',
  'money-lost',
  'money-from-nowhere',
  'stock-miscounted',
  'services-disagree',
  'last-change-lost',
  'poison-blocks-others',
  'poison-dropped',
]);

/** Returns whether a violation is proven only if the workload ran to its end. */
export function needsFinishedRun({ name }: CheckResult): boolean {
  return finalStateViolations.has(name);
}

/**
 * Returns the result for a run that was killed. The result is inconclusive unless the partial history already shows an
 * irreversible violation.
 */
export function checkInterruptedRun(soFar: CheckResult): CheckResult {
  if (soFar.outcome === 'violated' && irreversibleViolations.has(soFar.name)) return soFar;
  return {
    outcome: 'unknown',
    name: 'broken-off',
    sentence: text(
      'This run was killed before it finished, so the result is inconclusive.',
      '这次运行中途被终止，无法得出结论。',
    ),
    cause: text('Run the scene again to get a verdict.', '要得到结论，请重新运行场景。'),
    operations: [],
  };
}
