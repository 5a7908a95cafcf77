import { text } from '../../protocol/text.ts';
import type { CheckResult } from './check-result.ts';

/** Findings that nothing which comes later can undo. All others may say no more than that something was still to be done. */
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

/** What is left of a judgement where the run was killed, so that its history has no end. */
export function checkInterruptedRun(soFar: CheckResult): CheckResult {
  if (soFar.outcome === 'violated' && irreversibleViolations.has(soFar.name)) return soFar;
  return {
    outcome: 'unknown',
    name: 'broken-off',
    sentence: text(
      'This run was killed before it was over: what it had yet to do cannot be judged.',
      '这次运行中途被终止，还没做完的事无从判断。',
    ),
    cause: text('Run the scene again for a verdict.', '要得到结论，请重新运行场景。'),
    operations: [],
  };
}
